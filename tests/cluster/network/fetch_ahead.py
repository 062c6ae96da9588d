"""fetch_ahead.py HOST PORT: fetches beyond the end of t-0 without a leader epoch, and fails unless the broker redirects the client."""

import sys

from node import wire

NOT_LEADER_OR_FOLLOWER = 6

with wire.Connection((sys.argv[1], int(sys.argv[2]))) as connection:
    error, _ = wire.fetched(connection.ask(wire.fetch('t', 1 << 40, wire.MIB)))
if error != NOT_LEADER_OR_FOLLOWER:
    sys.exit(f'The replaced leader returned error {error} to a client that is ahead of it')
