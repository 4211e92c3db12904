#!/bin/bash
# Unpacks and patches one source. As a step of its own, it lets an interrupted compilation resume.
. "$HERE/steps/common.sh"

rm -rf "$WORK/build/$1"
unpack "$1"
