"""C31: a record that was acknowledged with acks=1 is lost only if a broker crashed or lost its session.

The history does not say which broker acknowledged a record, so such an event on any broker is an excuse if it happened
at about that time. So is a reassignment, whose election is the operator's, as in Kafka.
"""

from . import acknowledged
from .budget import budget_of, replaced

US = 1_000_000
# A replaced leader goes on for as long as it is cut off, and a record can wait that long for its followers.
BEFORE_US = 15 * US
AFTER_US = 15 * US
EXCUSES = ('kill', 'power', 'fatal', 'session_ended', 'reassigned', 'moving')
# The leader may lose its copy, at any later time.
DISK_FAULTS = {'failed', 'eio', 'rot', 'lose', 'replace', 'restore'}


def check(history):
    if history.of('balancing') or any(fault['k'] in DISK_FAULTS for fault in history.of('fault')):
        return []
    unclean = (budget_of(history) or {}).get('unclean', ())
    excuses = [event['t'] for event in history.of(*EXCUSES)]
    promised = [
        ack
        for ack in history.of('ack')
        if ack['acks'] == 1
        and ack['tp'][0] not in unclean
        and not any(ack['t'] - BEFORE_US <= time <= ack['t'] + AFTER_US for time in excuses)
    ]
    return acknowledged.check(replaced(history, ack=promised, power=[]))
