#!/bin/sh
# Installs the missing Debian packages of some lists, as root or with sudo, and leaves none of their services running: packages.sh LIST...
# A line COMMAND:PACKAGE names one that is only needed where the machine does not have that command from elsewhere.
set -eu
# Only the test of this script sets it.
system=${DOHLE_SYSTEM_ROOT:-}

fail() {
  echo "$*" >&2
  exit 1
}
installed() { dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p'; }

command -v dpkg-query >/dev/null && command -v apt-get >/dev/null ||
  fail "This machine has no apt-get: build on Debian 12, or with the Dockerfile (docs/DOCKER.md)."
before=$(installed)
missing=
for package in $(grep -hv '^#' "$@" | sort -u); do
  case $package in *:*) ! command -v "${package%:*}" >/dev/null || continue; package=${package#*:} ;; esac
  echo "$before" | grep -qxF "$package" || missing="$missing $package"
done
[ -n "$missing" ] || exit 0

echo "Installing Debian packages:$missing"
as_root=
if [ "$(id -u)" != 0 ]; then
  command -v sudo >/dev/null && sudo true ||
    fail "Installing packages needs root or sudo: ask an administrator to run apt-get install --no-install-recommends$missing"
  as_root=sudo
fi

# Debian starts a package's services when it installs them, some on all addresses, unless this policy forbids it. Ours forbids it only for the
# apt-get below, so it is harmless if a kill leaves it behind. An administrator's own policy stays.
policy=$system/usr/sbin/policy-rc.d
own_policy='#!/bin/sh
[ -z "$DOHLE_INSTALLING" ] || exit 101'
[ -e "$policy" ] || { echo "$own_policy" | $as_root tee "$policy" >/dev/null && $as_root chmod 755 "$policy"; }

# The services of new packages would also start at the next boot.
disable_new_services() {
  for package in $(installed | grep -vxF "$before"); do
    for file in $(dpkg-query -L "$package" | grep -E '^(/usr)?/lib/systemd/system/[^/@]+\.(service|socket|timer)$|^/etc/init\.d/.'); do
      case $file in
        /etc/*) $as_root update-rc.d "${file##*/}" disable ;;
        *) ! command -v systemctl >/dev/null || $as_root systemctl disable "${file##*/}" ;;
      esac >/dev/null 2>&1 || echo "The service ${file##*/} could not be disabled, and may start at the next boot." >&2
    done
  done
}
clean_up() {
  [ "$(cat "$policy")" != "$own_policy" ] || $as_root rm -f "$policy"
  disable_new_services
}
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

log=$(mktemp)
apt_get() { $as_root env DEBIAN_FRONTEND=noninteractive DOHLE_INSTALLING=1 LC_ALL=C apt-get -q -o DPkg::Lock::Timeout=120 "$@" >>"$log" 2>&1; }
# One unreachable source of the user's does not matter if the others have the packages.
apt_get update || true
if ! apt_get install -y --no-install-recommends $missing; then
  unknown=$(sed -n "s/^E: Unable to locate package //p; s/^E: Package '\(.*\)' has no installation candidate/\1/p" "$log" | xargs)
  if [ -n "$unknown" ] && ! grep -q 'Failed to fetch' "$log"; then
    fail "This machine's package sources lack $unknown: build on Debian 12, or with the Dockerfile (docs/DOCKER.md)."
  fi
  fail "apt-get failed with \"$(grep -m1 -E '^E: |Failed to fetch' "$log" | cut -c4-200)\": correct that and run the command again ($log has its output)."
fi
rm -f "$log"
