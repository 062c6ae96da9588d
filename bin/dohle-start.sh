#!/bin/sh
# The common part of the start scripts: dohle-start.sh NAME COMMAND [-daemon] ARGUMENTS...
# Runs `dohle COMMAND ARGUMENTS...`. A daemon writes to LOG_DIR/NAME.out.
here=$(cd "$(dirname "$(readlink -f "$0")")" && pwd)
if [ $# -lt 2 ]; then
  echo "dohle-start.sh is only for the start scripts, such as kafka-server-start.sh." >&2
  exit 1
fi
name=$1 command=$2
shift 2
for argument in "$@"; do
  # Kafka's version, in the form that the tools print.
  [ "$argument" != --version ] || exec "$here/dohle.sh" topics --version
done
[ "${1:-}" = -daemon ] || exec "$here/dohle.sh" "$command" "$@"
shift

case $here in
  # Not a shared directory: root would follow the links that its owner puts there.
  /usr/bin | /usr/local/bin) logs=${LOG_DIR:-${HOME:-/root}/.local/state/dohle} ;;
  *) logs=${LOG_DIR:-$here/../logs} ;;
esac
log=$logs/$name.out
if ! { mkdir -p "$logs" && true >>"$log"; } 2>/dev/null; then
  echo "Cannot write the log $log: set LOG_DIR to a writable directory, or run this as the owner of the log." >&2
  exit 1
fi
if [ "$command" = server ]; then
  # Kafka's own log, where people look for it.
  [ -e "$logs/server.log" ] || ln -sf "$name.out" "$logs/server.log"
  export LOG_FILE="$log"
fi

# In its own session, the daemon does not receive a Ctrl-C that is meant for the calling script.
set -- nohup "$here/dohle.sh" "$command" "$@"
if command -v setsid >/dev/null; then set -- setsid "$@"; fi
"$@" >>"$log" 2>&1 </dev/null &
pid=$!

# Wait until the binary has replaced the wrapper scripts, so that kafka-server-stop.sh and pgrep find it.
attempts=500
while [ $((attempts -= 1)) -gt 0 ] && [ -e "/proc/$pid" ]; do
  case $(tr '\0' '\n' 2>/dev/null <"/proc/$pid/cmdline" | head -n 1) in
    */dohle | "${DOHLE_BINARY:-dohle}") break ;;
  esac
  sleep 0.01
done
