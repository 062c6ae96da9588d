"""What a user would lose by switching now. It reads both clusters with kcat, and shares no code with the mirror."""

from steps import committed


def is_subsequence(some, others):
    rest = iter(others)
    return all(record in rest for record in some)


def table(records):
    """The last record of each key that has a value. A record is "timestamp key headers value"."""
    return {
        record
        for record in {record.split(' ')[1]: record for record in records}.values()
        if not record.endswith('NULL')
    }


def violations(source, target, topic, is_compacted, keeps_offsets):
    """The topic's group has the topic's name."""
    originals, copies = source.records(topic), target.records(topic)
    positions, copied_positions = committed(source, topic), committed(target, topic)
    if positions.keys() != copied_positions.keys() or (keeps_offsets and positions != copied_positions):
        yield f'the group {topic} is at {positions} and {copied_positions}'
    if keeps_offsets and source.tool('get-offsets', '--topic', topic) != target.tool('get-offsets', '--topic', topic):
        yield f'the end offsets of {topic}'
    for partition in originals.keys() | copies.keys():

        def read(records, start=0):
            return [
                f'{offset * keeps_offsets}:{content}'
                for offset, content in records.get(partition, [])
                if offset >= start
            ]

        due, due_there = (
            read(originals, positions.get(partition, 2**63)),
            read(copies, copied_positions.get(partition, 0)),
        )
        if not (
            table(read(originals)) == table(read(copies))
            if is_compacted
            else is_subsequence(read(originals), read(copies))
        ):
            yield f'the records of {topic}-{partition}'
        if not (table(due) <= set(due_there) if is_compacted else is_subsequence(due, due_there)):
            yield f'the group skips records of {topic}-{partition}'
