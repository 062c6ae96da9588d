"""Compares what our worker answered with what Apache Kafka's did: compare.py GOLDEN OURS

What is meant to differ: Kafka's worker answers 500 to much that is the asker's fault, where ours says what is wrong; ours tells more, in members of its own; its
tasks have no Java class.
"""
import json
import sys

MORE = {'progress', 'source_identity', 'task.class'}


def read(path):
    lines = open(path, encoding='utf-8').read().splitlines()
    return [(lines[i], *lines[i + 1].split(maxsplit=1)) for i in range(0, len(lines) - 1, 2)]


def less(value):
    if isinstance(value, dict):
        return {name: less(one) for name, one in value.items() if name not in MORE}
    return [less(one) for one in value] if isinstance(value, list) else value


def parts(text):
    """Location, if there is one, and JSON."""
    location, _, rest = text.partition(' ') if text.startswith('/') else ('', '', text)
    return location, less(json.loads(rest))


golden, ours = read(sys.argv[1]), read(sys.argv[2])
wrong = 0
for (request, status, answer), (own_request, own_status, own_answer) in zip(golden, ours):
    if request != own_request:
        sys.exit(f'the requests differ: record golden.txt again\n  {request}\n  {own_request}')
    if status == '500' and own_status != '500':
        continue
    if (status, parts(answer)) != (own_status, parts(own_answer)):
        wrong += 1
        print(f'{request}\n  Kafka {status} {answer}\n  ours  {own_status} {own_answer}')
if len(golden) != len(ours):
    sys.exit(f'{len(ours)} answers of {len(golden)}')
print(f'{len(ours)} answers, {wrong} of them differ')
sys.exit(wrong > 0)
