# shellcheck shell=bash
# Sourced after tests/node_process.sh: timeouts with which a process that stalls on a busy machine does not count as failed.
# They delay no case, because a process that is killed is noticed by its closed connections.
# shellcheck disable=SC2034 # the tiers read it
NODE_TIMEOUTS=(broker.session.timeout.ms=60000 controller.quorum.fetch.timeout.ms=30000 controller.quorum.request.timeout.ms=30000
  replica.lag.time.max.ms=60000)
# A console's properties file.
CONSOLE_TIMEOUTS=$WORK/timeouts.properties
# Under another name, because a console takes each CONSOLE_* variable for a setting.
export TIMEOUTS_FILE=$CONSOLE_TIMEOUTS
printf '%s\n' request.timeout.ms=80000 default.api.timeout.ms=80000 socket.connection.setup.timeout.ms=30000 >"$CONSOLE_TIMEOUTS"
