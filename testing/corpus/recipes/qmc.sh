# shellcheck shell=bash disable=SC2034,SC2154
about='simplification of Boolean expressions'
packages=qmc native=/usr/bin/qmc
binary=qmc
build() { g++ -Wall -O3 -I. -c ./*.cc && g++ -o qmc ./*.o; }
input() { :; }
job='args = ["-g", "-s", "a*/b+c*d*/e+/[f+g]*h+b*e*/h+/a*c*i"]'
