#!/usr/bin/env bash
# Fails if a file names the host of a package registry. Name the package instead, so that the
# system's client and its mirrors apply, or give the makers' own address.
set -euo pipefail
cd "$(dirname "$0")/.."

# Patterns for `git grep -P`, with a space for each dot.
hosts=(
    '(deb|ftp\d*|security|snapshot|archive|sources|packages)( [a-z]{2})? debian (org|net)'
    '(archive|security|ports|old-releases|packages) ubuntu com'
    'ppa launchpad(content)? net'
    '(dl|download|mirrors?|vault|dl-cdn) (fedoraproject|centos|rockylinux|opensuse|alpinelinux) org'
    '(pypi( python)?|pythonhosted) (org|io)'
    # Cargo writes the name of its index's repository into lock files.
    'crates io(?!-index)'
    'static rust-lang org'
    '(npmjs|yarnpkg|unpkg) (org|com)'
    'jsdelivr net'
    'anaconda (org|com)'
    'prefix dev'
    '(docker|ghcr|quay|gcr|registry k8s) io'
    '(hub docker|mcr microsoft) com'
    'ecr aws'
    '(proxy golang|repo\d* maven( apache)?|rubygems|nuget|(cran|cloud) r-project|cpan) org'
    'huggingface co'
)
pattern=$(IFS='|' && echo "${hosts[*]}")

status=0
git grep --untracked -naoiP "\\b(${pattern// /\\.})\\b" || status=$?
if ((status == 0)); then
    echo "these files name a registry's host: use a package name or the makers' address" >&2
fi
# Any other status than "no match" is a failure.
((status == 1))
