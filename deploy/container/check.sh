#!/usr/bin/env bash
# Runs the Containerfile's steps in a minimal Debian root, without a container engine. The
# coordinator in it must then store a job in S3 over TLS.
#
#   deploy/cluster/check.sh deploy/container/check.sh PROGRAM
#
# Needs root, debootstrap, bubblewrap, and what deploy/release.sh needs. DEBIAN_MIRROR names a
# mirror.
set -euo pipefail
program=$(realpath -e -- "$1")
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
root=$work/root

LEVEL=0 PACKING=1 deploy/release.sh --binary "$program" --out "$work/packages" "$(uname -m)" \
    >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
suite=$(sed -n 's/^FROM debian:\(.*\)-slim$/\1/p' deploy/container/Containerfile)
debootstrap --variant=minbase "$suite" "$root" ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"} \
    >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
[ ! -e "$root/etc/ssl/certs/ca-certificates.crt" ]

in_root() {
    bwrap --bind "$root" / --dev /dev --proc /proc --ro-bind "$work/packages" /packages \
        --unshare-pid --die-with-parent --cap-add ALL --unsetenv SSL_CERT_FILE \
        --unsetenv SSL_CERT_DIR --chdir / "$@"
}
steps=$(sed -n '/^RUN /,/[^\\]$/p' deploy/container/Containerfile | tail -n +2)
in_root --setenv TARGETARCH "$(dpkg --print-architecture)" sh -c "$steps" >"$work/log" 2>&1 ||
    { cat "$work/log"; exit 1; }

# HAProxy puts TLS in front of the S3 server.
read -r s3_port port < <(python3 deploy/cluster/free_ports.py 2)
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE \
    -keyout "$work/s3.crt.key" -out "$work/s3.crt" 2>/dev/null
cat >"$work/haproxy.cfg" <<CONFIG
listen s3
    bind 127.0.0.1:$s3_port ssl crt $work/s3.crt
    timeout connect 5s
    timeout client 1m
    timeout server 1m
    server s3 ${AWS_ENDPOINT_URL#http://}
CONFIG
haproxy -db -f "$work/haproxy.cfg" &
pids+=($!)
echo '127.0.0.1 localhost' >"$root/etc/hosts"
cp "$work/s3.crt" "$root/usr/local/share/ca-certificates/"
in_root update-ca-certificates >/dev/null

manyhands() {
    in_root --setenv AWS_ENDPOINT_URL "https://localhost:$s3_port" --setenv HOME /data \
        setpriv --reuid manyhands --regid manyhands --clear-groups /usr/bin/manyhands "$@"
}
coproc coordinator {
    manyhands coordinator --data /data --listen "127.0.0.1:$port" \
        --blobs "$MANYHANDS_TEST_BUCKET/container"
}
read -rt 120 _ <&"${coordinator[0]}"
# shellcheck disable=SC2154
read -ra children < <(pgrep -d ' ' -P "$coordinator_PID")
pids+=("${children[@]}")
install -m 644 tasks/wasm/mersenne.wasm "$root/tmp/"
printf 'name = "a"\nmodule = "mersenne.wasm"\nargs = ["7"]\n' >"$root/tmp/job.toml"
manyhands join "$(manyhands invite --data /data --role scientist)"
manyhands submit /tmp/job.toml
manyhands coordinator scrub --data /data | grep '2 blobs'
