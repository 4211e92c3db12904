#!/usr/bin/env bash
# Builds the container image for amd64 and arm64 from a signed release folder's Debian packages,
# and pushes it as IMAGE:VERSION. The highest version also becomes IMAGE:latest.
#
#   deploy/release/publish-image.sh FOLDER IMAGE [OPTION OF `buildah build`...]
#
# Needs buildah, skopeo, jq, qemu-user-static, and `buildah login`. A second run keeps an image that
# is already there.
set -euo pipefail
here=$(dirname "$0")
folder=$1 image=$2
shift 2
version=$("$here/verify.sh" "$folder")

if skopeo inspect --raw "docker://$image:$version" >/dev/null 2>&1; then
    echo "$image:$version is already published"
else
    context=$(mktemp -d) list=localhost/manyhands-release-$$
    trap 'rm -rf "$context"; buildah manifest rm "$list" >/dev/null' EXIT
    cp "$folder"/*.deb "$context"
    buildah manifest create "$list"
    for architecture in amd64 arm64; do
        buildah build --platform "linux/$architecture" --build-arg "TARGETARCH=$architecture" \
            --manifest "$list" --label "org.opencontainers.image.version=$version" \
            --file "$here/../container/Containerfile" "$@" "$context"
    done
    # The tag appears last, after both images.
    buildah manifest push --all "$list" "docker://$image:$version"
fi

highest=$({ skopeo list-tags "docker://$image" | jq -r '.Tags[]' && echo "$version"; } |
    grep -xE '[0-9]+\.[0-9]+\.[0-9]+' | sort -V | tail -n 1)
[ "$highest" != "$version" ] ||
    skopeo copy --all "docker://$image:$version" "docker://$image:latest"
