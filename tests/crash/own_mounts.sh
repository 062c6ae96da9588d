# shellcheck shell=bash
# Sourced first by a tier that mounts disk images: restarts it in a mount namespace of its own. Otherwise another tier's new namespace would copy
# its mounts, and keep a file system alive after this tier has unmounted it.
if [ -z "${DOHLE_OWN_MOUNTS:-}" ] && unshare --mount true 2>/dev/null; then
  DOHLE_OWN_MOUNTS=1 exec unshare --mount "$0" "$@"
fi
