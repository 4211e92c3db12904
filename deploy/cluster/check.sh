#!/usr/bin/env bash
# Starts PostgreSQL and an S3 server on loopback, and runs the tests that need them: the store's
# conformance suite, and three coordinators behind HAProxy through restarts and failures.
#
#   deploy/cluster/check.sh              the tests
#   deploy/cluster/check.sh --short      the conformance suite, the fixtures, a few faults
#   deploy/cluster/check.sh COMMAND...   another command with the same servers, such as a benchmark
#
# Needs Debian's postgresql, pgbouncer and haproxy, openssl, curl, and SeaweedFS's `weed`.
set -euo pipefail
cd "$(dirname "$0")/../.."

PATH=$PATH:/usr/sbin
bin=$(find /usr/lib/postgresql -mindepth 2 -maxdepth 2 -name bin | sort -V | tail -1)
for program in "$bin/initdb" haproxy openssl curl weed pgbouncer; do
    command -v "$program" >/dev/null || { echo "$program is not installed" >&2; exit 1; }
done

work=$(mktemp -d)
chmod 755 "$work"
weed_pid=
cleanup() {
    [[ -z $weed_pid ]] || { kill -KILL "$weed_pid" && wait "$weed_pid"; } 2>/dev/null || true
    "$work/pg_ctl" stop -m immediate >/dev/null 2>&1 || true
    rm -rf "$work"
}
trap cleanup EXIT

read -ra ports < <(python3 deploy/cluster/free_ports.py 9)

# PostgreSQL, with a password and TLS. It refuses to run as root.
password=db-$(openssl rand -hex 12)
as_owner=()
mkdir "$work/pg"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE \
    -keyout "$work/pg/server.key" -out "$work/pg/server.crt" 2>/dev/null
echo "$password" > "$work/pg/password"
if ((EUID == 0)); then
    as_owner=(runuser -u postgres --)
    chown -R postgres "$work/pg"
fi
(cd / && "${as_owner[@]}" "$bin/initdb" -D "$work/pg/data" -U admin -E UTF8 --no-sync \
    --auth scram-sha-256 --pwfile "$work/pg/password" >/dev/null)
cat >> "$work/pg/data/postgresql.conf" <<CONF
listen_addresses = '127.0.0.1'
port = ${ports[0]}
unix_socket_directories = ''
ssl = on
ssl_cert_file = '$work/pg/server.crt'
ssl_key_file = '$work/pg/server.key'
shared_buffers = 512MB
max_wal_size = 4GB
max_connections = 200
CONF
# The tests crash processes and not the machine, so only benchmarks need to wait for the disk.
[[ $* != '' && $* != --short ]] || echo 'fsync = off' >> "$work/pg/data/postgresql.conf"
cat > "$work/pg_ctl" <<SH
#!/bin/sh
cd / && exec ${as_owner[*]} "$bin/pg_ctl" -D "$work/pg/data" -l "$work/pg/log" --wait -t 300 "\$@"
SH
chmod 755 "$work/pg_ctl"
"$work/pg_ctl" start >/dev/null
# The grid's database role is not a superuser.
PGPASSWORD=$password "$bin/psql" -q -h 127.0.0.1 -p "${ports[0]}" -U admin postgres \
    -c "create role grid login createdb password '$password'"
export MANYHANDS_TEST_PG_BIN=$bin
export MANYHANDS_TEST_POSTGRES=postgres://grid:$password@localhost:${ports[0]}
export MANYHANDS_TEST_POSTGRES_CERTIFICATE=$work/pg/server.crt MANYHANDS_TEST_PG_CTL=$work/pg_ctl

# SeaweedFS, which checks signatures. By default it stores nothing once less than 1 % of the disk is
# free, which can be gigabytes.
unset "${!AWS_@}"
export AWS_ENDPOINT_URL=http://127.0.0.1:${ports[1]} AWS_ACCESS_KEY_ID=grid-access-key
AWS_SECRET_ACCESS_KEY=s3-$(openssl rand -hex 12)
export AWS_SECRET_ACCESS_KEY MANYHANDS_TEST_BUCKET=s3://science
mkdir "$work/s3"
(cd "$work/s3" && exec weed server -dir . -ip 127.0.0.1 -master.peers none -volume.max 64 \
    -volume.minFreeSpace 16MiB -master.volumeSizeLimitMB 256 \
    -s3 -s3.port.iceberg 0 -s3.localSocket s3.sock \
    -filer.localSocket filer.sock -s3.port "${ports[1]}" -s3.port.grpc "${ports[2]}" \
    -master.port "${ports[3]}" -master.port.grpc "${ports[4]}" \
    -volume.port "${ports[5]}" -volume.port.grpc "${ports[6]}" \
    -filer.port "${ports[7]}" -filer.port.grpc "${ports[8]}") > "$work/s3.log" 2>&1 &
weed_pid=$!
s3_put() {
    curl -fsS --noproxy '*' --max-time 20 -o /dev/null -X PUT --data-binary "$2" \
        --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" --aws-sigv4 aws:amz:us-east-1:s3 \
        -H "x-amz-content-sha256: $(printf %s "$2" | sha256sum | cut -d' ' -f1)" \
        "$AWS_ENDPOINT_URL/$1" 2>/dev/null
}
deadline=$((SECONDS + 120))
until s3_put science '' || true; s3_put science/ready yes; do
    if ((SECONDS >= deadline)); then
        # Retries fill the end of the log, so show only the first message from each source line.
        awk '!seen[$3]++' "$work/s3.log" >&2
        df -h "$work" >&2
        echo "SeaweedFS accepts no writes" >&2
        exit 1
    fi
    sleep 0.5
done

tests=(cluster)
if [ "${1:-}" = --short ]; then
    tests=(killed_leaders large_files released_cluster released_workflow server_faults
        restored_dump cluster::confidential cluster::records cluster::notices)
    export FAILOVER_KILLS=1 CHAOS_FAULTS=3
elif (($# > 0)); then
    "$@"
    exit
fi
# Run the tests serially, because one of them restarts the database.
cargo test --workspace --test e2e -- --ignored --test-threads 1 --nocapture "${tests[@]}"
# Last, because recovery after a crash takes time for each of its hundred databases.
cargo test --workspace --test postgres
