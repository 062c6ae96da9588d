"""Reads and runs the code blocks of docs/OPERATIONS.md."""

import re

from fixtures.manual import page_text


def recipe(heading):
    """The machines, the file name if any, and the text of each code block below a heading such as `## A cluster`."""
    level = len(heading.split()[0])
    section = re.split(rf'\n#{{2,{level}}} ', page_text('OPERATIONS.md').split(f'\n{heading}\n')[1])[0]
    blocks = re.findall(r'(?ms)^```\w+\n# On ([a-z ]+)(?:: (\S+))?\n(.*?)^```$', section)
    assert 2 * len(blocks) == section.count('```'), 'Each block must begin with the machines that it is for'
    return blocks


def settings_of_node(text, number, shards):
    *own, shared = text.split('\n', 3)
    return '\n'.join([*(line.replace('1', str(number)) for line in own), shared, f'shards={shards}\n'])


def run_block(machine, text):
    output = machine.run(re.sub(r'(?m)^(apt|systemctl) .*', '', text))
    assert not re.search(r'(?m)^Error', output)
    for name in re.findall(r'(?m)^systemctl (?:enable --now|restart|start) (\S+)$', text):
        machine.start(name)
    if backup := machine.services.get('dohle-backup'):
        backup.wait_until(lambda: ' consistent' in backup.log)
    return output
