# shellcheck shell=bash

# apt_install PACKAGE...: installs Debian packages, unless all are installed.
apt_install() {
    local installed root=(env DEBIAN_FRONTEND=noninteractive)
    installed=$(dpkg-query -W -f '${db:Status-Abbrev}\n' "$@" 2>/dev/null | grep -c '^ii' || true)
    ((installed < $#)) || return 0
    ((EUID == 0)) || root=(sudo "${root[@]}")
    "${root[@]}" apt-get update -qq
    "${root[@]}" apt-get install -y -qq --no-install-recommends "$@" >/dev/null
}
