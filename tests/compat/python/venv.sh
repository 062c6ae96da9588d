#!/bin/sh
# venv.sh [NAME REQUIREMENTS]: prints the Python that has the clients of requirements.txt, or of another such file, in build/python, or in build/NAME,
# which pip fills the first time, and again when the file has changed.
# Exit status 77 and a line SKIPPED: why when this machine has no venv, or no way to the packages.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
venv=$here/../../../build/${1:-python}
requirements=${2:-$here/requirements.txt}
skip() {
  echo "SKIPPED: $*"
  exit 77
}
mkdir -p "$here/../../../build"
# Several ask at once; one fetches.
exec 9>"$venv.lock"
flock 9
if ! cmp -s "$requirements" "$venv/complete"; then
  rm -rf "$venv"  # Unlike --clear, this spares the target of a link.
  python3 -m venv "$venv" >"$venv.log" 2>&1 || skip "python3 cannot make a venv on this machine"
  timeout 300 "$venv/bin/pip" install -q --disable-pip-version-check -r "$requirements" >"$venv.log" 2>&1 ||
    skip "pip could not fetch the clients: $(tail -1 "$venv.log" | cut -c1-150)"
  cp "$requirements" "$venv/complete"
fi
cd "$venv/bin" && echo "$(pwd)/python"
