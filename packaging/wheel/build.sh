#!/bin/sh
# Makes the Python wheel, from the tarball that DOHLE_TARBALL names or else from this checkout: packaging/wheel/build.sh FOLDER
set -eu
out=$(realpath -m "$1")
cd "$(dirname "$0")/../.."
exec python3 -m pip wheel --quiet --no-deps --wheel-dir "$out" .
