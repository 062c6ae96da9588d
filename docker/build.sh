#!/bin/sh
# Makes an image from a binary that was built on Debian 12, or compiles one in a container: docker/build.sh BINARY|--compile IMAGE
set -eu
for engine in docker podman ''; do "$engine" info >/dev/null 2>&1 && break; done
[ -n "$engine" ] || { echo "No working docker or podman engine was found: one is required to build the image." >&2; exit 1; }
cd "$(dirname "$0")/.."
if [ "$1" = --compile ]; then
  version=$(sed -En 's/^#define DOHLE_VERSION_(MAJOR|MINOR|PATCH) //p' include/dohle/version.h | paste -sd . -)
  DOCKER_BUILDKIT=1 "$engine" build --build-arg "JOBS=${JOBS:-}" --label "org.opencontainers.image.version=$version" --tag "$2" .
else
  rm -rf build/image
  mkdir -p build/image/bin
  strip -o build/image/bin/dohle "$1"
  version=$(build/image/bin/dohle --version | cut -d ' ' -f 2)
  "$engine" build --target prebuilt --label "org.opencontainers.image.version=$version" --tag "$2" .
fi
# An image without a tag also gets the one that the Helm chart uses by default.
case ${2##*/} in
  *:*) ;;
  *) "$engine" tag "$2" "$2:$version" ;;
esac
