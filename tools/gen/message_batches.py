"""Groups the generated sources of the messages into translation units."""

from schema import Message

# The APIs that clients and replicas call at a high rate or for many partitions.
FREQUENT_APIS = {
    'Produce',
    'Fetch',
    'ListOffsets',
    'Metadata',
    'OffsetCommit',
    'OffsetFetch',
    'Heartbeat',
    'ConsumerGroupHeartbeat',
    'AlterPartition',
    'AddPartitionsToTxn',
    'EndTxn',
    'WriteTxnMarkers',
    'TxnOffsetCommit',
    'ShareFetch',
    'ShareAcknowledge',
    'WriteShareGroupState',
}


def batch_of(message: Message) -> str:
    if message.kind not in ('request', 'response'):
        return 'records_and_headers.cc'
    # The build optimizes rare_apis.cc for size.
    return (
        'frequent_apis.cc' if message.name.removesuffix(message.kind.capitalize()) in FREQUENT_APIS else 'rare_apis.cc'
    )


def outputs(messages: list[Message]) -> dict[str, str]:
    files = {batch_of(message): '// Generated from the schemas; do not edit.\n' for message in messages}
    for message in messages:
        files[batch_of(message)] += f'#include "messages/{message.stem}.cc"\n'
    return files
