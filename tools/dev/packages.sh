#!/bin/sh
# Installs the missing Debian packages of some lists, as root or with sudo, and leaves none of their services running: packages.sh LIST...
# A line COMMAND:PACKAGE names one that is only needed where the machine does not have that command from elsewhere.
# A line A|B names alternatives: unless one is installed, the first that the package sources have is taken.
# A line COMMAND>=VERSION names a program that Debian has only in an older release. It is checked, and not installed.
# The exit status is 3 if this system cannot provide the packages, and 1 after other errors.
set -eu
# Only the test of this script sets it.
system=${DOHLE_SYSTEM_ROOT:-}

fail() {
  echo "$*" >&2
  exit 1
}
unsupported() {
  echo "$1: ${2:-build on Debian 12 or 13}, or build with the Dockerfile (docs/DOCKER.md)." >&2
  exit 3
}

command -v dpkg-query >/dev/null && command -v apt-get >/dev/null || unsupported "This machine has no apt-get"
installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p')
has_version() {
  version=$("$1" --version 2>/dev/null | grep -m1 -oE '[0-9]+(\.[0-9]+)+') && printf '%s\n' "$2" "$version" | sort -CV
}
missing=
outdated=
for package in $(grep -hv '^#' "$@" | sort -u); do
  case $package in
    *'>='*) has_version "${package%>=*}" "${package#*>=}" || outdated="$outdated $package"; continue ;;
    *:*) ! command -v "${package%:*}" >/dev/null || continue; package=${package#*:} ;;
  esac
  echo "$installed" | grep -qxF "$(echo "$package" | tr '|' '\n')" || missing="$missing $package"
done
[ -z "$outdated" ] || unsupported "This machine lacks$outdated" "install the tools of tools/dev/toolchain.yml (docs/BUILDING.md)"
[ -n "$missing" ] || exit 0

as_root=
if [ "$(id -u)" != 0 ]; then
  command -v sudo >/dev/null && sudo true ||
    fail "Installing$missing needs root or sudo: ask an administrator to run this in $PWD: $0 $*"
  as_root=sudo
fi
# One at a time: the first to finish removes the policy below.
exec 9<"$system/usr/sbin"
flock 9
log=$(mktemp)
quietly() { $as_root env DEBIAN_FRONTEND=noninteractive DOHLE_INSTALLING=1 LC_ALL=C "$@" </dev/null >>"$log" 2>&1 9<&-; }

# Debian starts a package's services when it installs them, some on all addresses, unless this policy forbids it. Ours forbids it only for the
# commands here, so it is harmless if a kill leaves it behind. An administrator's own policy stays.
policy=$system/usr/sbin/policy-rc.d
own_policy='#!/bin/sh
[ -z "$DOHLE_INSTALLING" ] || exit 101'
[ -e "$policy" ] || { echo "$own_policy" | $as_root tee "$policy" >/dev/null && $as_root chmod 755 "$policy"; }

# It would start at the next boot, and an administrator's policy may have let it start now.
turn_off() {
  service=${1##*/}
  # A unit of the same name in these directories is the user's own, and takes precedence over the package's.
  for own in "$system"/etc/systemd/system "$system"/usr/local/lib/systemd/system; do
    [ ! -e "$own/$service" ] && [ ! -e "$own/$service.service" ] || return 0
  done
  case $1 in
    /etc/*) quietly invoke-rc.d "$service" stop || true; quietly update-rc.d "$service" disable ;;
    *) quietly systemctl stop "$service" || true; ! command -v systemctl >/dev/null || quietly systemctl disable "$service" ;;
  esac || echo "The service $service could not be disabled, and may start at the next boot." >&2
}
clean_up() {
  # Only those of our apt-get: another one may have run meanwhile.
  new=$(sed -n 's/^Selecting previously unselected package \(.*\)\.\r*$/\1/p' "$log")
  # After an interruption, a later dpkg --configure would start their services.
  [ -z "$new" ] || [ -n "$is_complete" ] || quietly dpkg --force-confold --configure --pending ||
    echo "Some packages are not configured; disable their services once they are:" $new >&2
  for package in $new; do
    for file in $(dpkg-query -L "$package" 2>/dev/null | grep -E '^(/usr)?/lib/systemd/system/[^/@]+\.(service|socket|timer)$|^/etc/init\.d/.'); do turn_off "$file"; done
  done
  [ "$(cat "$policy")" != "$own_policy" ] || $as_root rm -f "$policy"
  [ -z "$is_complete" ] || rm -f "$log"
}
is_complete=
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

apt_get() { quietly apt-get -q -o DPkg::Lock::Timeout=120 -o Dpkg::Options::=--force-confold "$@"; }
# One unreachable source of the user's does not matter if the others have the packages.
apt_get update || true
# If none is available it prints the first, which apt-get then reports.
first_available() {
  for name in $(echo "$1" | tr '|' ' '); do
    if LC_ALL=C apt-cache policy "$name" | grep -q 'Candidate: [0-9]'; then echo "$name"; return; fi
  done
  echo "${1%%|*}"
}
chosen=
for package in $missing; do
  case $package in *'|'*) package=$(first_available "$package") ;; esac
  chosen="$chosen $package"
done
echo "Installing Debian packages:$chosen"
if ! apt_get install -y --no-remove --no-install-recommends $chosen; then
  conflicts=$(sed -n '/^The following packages will be REMOVED/,/^[^ ]/s/^  //p' "$log" | xargs)
  [ -z "$conflicts" ] || fail "Installing them would remove $conflicts: remove that yourself, or use another machine or a container."
  unknown=$(sed -n "s/^E: Unable to locate package //p; s/^E: Package '\(.*\)' has no installation candidate/\1/p" "$log" | sort -u | xargs)
  if [ -n "$unknown" ] && ! grep -q 'Failed to fetch' "$log"; then
    unsupported "This machine's package sources lack $unknown"
  fi
  fail "apt-get failed with \"$(grep -m1 -E '^E: |Failed to fetch' "$log" | cut -c4-200)\": correct that and run the command again ($log has its output)."
fi
is_complete=yes
