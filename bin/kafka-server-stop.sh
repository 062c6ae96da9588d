#!/bin/sh
# Stops the brokers and controllers of this machine: kafka-server-stop.sh [--process-role=ROLE | --node-id=ID]
key= wanted=
while [ $# -gt 0 ]; do
  case $1 in
    # As with Kafka, the node id takes precedence.
    --process-role=*) [ "$key" = node.id ] || key=process.roles wanted=${1#*=} ;;
    --node-id=*) key=node.id wanted=${1#*=} ;;
    *) echo "usage: kafka-server-stop.sh [--process-role=ROLE | --node-id=ID]" >&2; exit 1 ;;
  esac
  shift
done
# Process id and properties file of every dohle server. /proc keeps arguments with spaces apart, and needs no ps.
# The tarball's loader has three arguments of its own.
servers=$(grep -ls dohle /proc/[0-9]*/cmdline | cut -d / -f 3 | while read -r pid; do
  tr '\0' '\n' 2>/dev/null <"/proc/$pid/cmdline" |
    awk -v pid="$pid" '{ word[NR] = $0 }
      END { at = word[2] == "--library-path" ? 5 : 2; if (word[1] ~ "(^|/)dohle$" && word[at] == "server") print pid, word[at + 1] }'
done)
if [ -z "$servers" ]; then
  echo "No kafka server to stop"
  exit 1
fi
echo "$servers" | while read -r pid file; do
  if [ -n "$key" ]; then
    found=$(cd "/proc/$pid/cwd" && sed -n "s/^[[:space:]]*$key[[:space:]]*=[[:space:]]*//p" "$file" | tail -1)
    [ "$found" = "$wanted" ] || continue
  fi
  kill -s "${SIGNAL:-TERM}" "$pid"
done
