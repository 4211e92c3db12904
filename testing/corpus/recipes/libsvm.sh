# shellcheck shell=bash disable=SC2034,SC2154
about='support vector classification'
packages=libsvm-tools native=/usr/bin/svm-train
binary=svm-train
build() { make CFLAGS="$CFLAGS" svm-train; }
input() { cp "$1"/heart_scale .; }
job='args = ["heart_scale", "model"]
outputs = ["model"]'
