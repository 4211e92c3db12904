#!/usr/bin/env bash
# Uploads one project's wheels from a signed release folder to PyPI, with twine. In a GitHub job
# that may request an identity token, twine uses trusted publishing.
#
#   deploy/release/publish-pypi.sh FOLDER PROJECT        such as manyhands-grid
#
# PYPI_FILE_MIB is the size limit, if PyPI has raised it. A second run is safe: PyPI accepts a file
# that it already has, and refuses other bytes under its name.
set -euo pipefail
folder=$1 project=$2 limit_mib=${PYPI_FILE_MIB:-100}
[[ $limit_mib =~ ^[1-9][0-9]*$ ]] ||
    { echo "PYPI_FILE_MIB must be a number of MiB, not $limit_mib" >&2 && exit 2; }
version=$("$(dirname "$0")/verify.sh" "$folder")

wheels=()
for wheel in "$folder/${project//-/_}-$version"-*.whl; do
    [ -e "$wheel" ] || { echo "$folder has no wheel of $project $version" >&2 && exit 1; }
    if (($(stat -c %s "$wheel") <= limit_mib << 20)); then
        wheels+=("$wheel")
    else
        echo "${GITHUB_ACTIONS:+::warning::}left out, over PyPI's $limit_mib MiB: ${wheel##*/}"
    fi
done
[ ${#wheels[@]} -gt 0 ] || exit 0
twine check --strict "${wheels[@]}"
twine upload --non-interactive --disable-progress-bar "${wheels[@]}"
