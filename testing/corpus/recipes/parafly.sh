# shellcheck shell=bash disable=SC2034,SC2154
about='a list of shell commands, run in parallel'
packages=parafly native=/usr/bin/ParaFly
binary=src/ParaFly
build() { ./configure && make; }
input() { for i in $(seq 50); do echo "seq $((i * 1000)) | cksum"; done >commands; }
job='args = ["-c", "commands", "-CPU", "1"]
outputs = ["commands.completed"]'
limit='fails: it runs other programs'
reported='call to system'
