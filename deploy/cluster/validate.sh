#!/usr/bin/env bash
# Validates this folder's files with their own tools, and their settings with the coordinator.
# No container is started.
#
# Needs haproxy, docker-compose, kubernetes-validate with PyYAML, and a debug build.
set -euo pipefail
cd "$(dirname "$0")/../.."
manyhands=$(realpath -e "${CARGO_TARGET_DIR:-target}/debug/manyhands")
cd deploy/cluster
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

haproxy -c -q -f haproxy.cfg
kubernetes-validate --strict --quiet kubernetes.yaml
DATABASE_PASSWORD=a AWS_ENDPOINT_URL=https://s3.example.org AWS_ACCESS_KEY_ID=b \
    AWS_SECRET_ACCESS_KEY=c PUBLIC_HOST=grid.example.org BUCKET=s3://science/grid \
    docker-compose -f compose.yaml config > "$work/compose.yaml"

python3 - "$work" <<'PY'
import pathlib, sys, yaml
work = pathlib.Path(sys.argv[1])
compose = yaml.safe_load((work / "compose.yaml").read_text())
(work / "compose.toml").write_text(compose["configs"]["settings"]["content"])
config_map = next(yaml.safe_load_all(open("kubernetes.yaml")))
(work / "kubernetes.toml").write_text(config_map["data"]["coordinator.toml"])
PY
# `migrate` parses the settings, and then fails because the data folder is missing.
for settings in "$work"/*.toml; do
    output=$("$manyhands" coordinator migrate --config "$settings" --data "$work/none" 2>&1 || true)
    [[ $output == *"is not the data folder"* ]] || { echo "$output" >&2; exit 1; }
done
echo "haproxy.cfg, compose.yaml and kubernetes.yaml: ok"
