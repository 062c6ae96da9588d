# shellcheck shell=bash
# Sourced after tests/node_process.sh: tiered topics with one partition, whose records are numbered lines of 1000 bytes.

# Settings with which a node uploads and deletes within a second.
# shellcheck disable=SC2034
QUICK_TIERING=(remote.log.manager.task.interval.ms=500 log.retention.check.interval.ms=500 log.initial.task.delay.ms=500 log.segment.delete.delay.ms=100
  rlmm.config.remote.log.metadata.topic.num.partitions=3)

tool() { "$DOHLE" "$1" --bootstrap-server "$BOOTSTRAP" "${@:2}"; }
lines() { seq -f "%08.0f$(printf '%0992d' 0)" "$1" "$2"; }

# create_tiered TOPIC OPTION...
create_tiered() { tool topics --create --if-not-exists --topic "$@" --config remote.storage.enable=true --config local.retention.bytes=1; }
# write_lines TOPIC FIRST LAST
# The default of three retries ends within a second, and a busy broker may take longer to become the leader that the metadata names.
write_lines() { lines "$2" "$3" | tool console-producer --topic "$1" --request-timeout-ms 60000 --message-send-max-retries 1000; }
# has_lines TOPIC LAST
has_lines() { tool console-consumer --topic "$1" --partition 0 --offset earliest --max-messages "$2" --timeout-ms 60000 | cmp - <(lines 1 "$2"); }
# offset_at TOPIC TIME
offset_at() { tool get-offsets --topic "$1" --time "$2" | cut -d: -f3; }
# starts_locally_after TOPIC OFFSET
starts_locally_after() { [ "$(offset_at "$1" earliest-local)" -gt "$2" ]; }
# move_to_store TOPIC OFFSET: enables tiered storage for an existing topic, and waits until the records up to OFFSET are only remote.
move_to_store() {
  tool configs --alter --topic "$1" --add-config remote.storage.enable=true,local.retention.bytes=1 && eventually starts_locally_after "$1" "$2"
}
