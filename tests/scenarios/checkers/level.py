"""C20: under a steady load, memory, open files, connections and timers stay level. The first third of the samples is warm-up; the lowest
sample of the last sixth is compared with the highest of the second third."""

# Growth below this is noise.
SLACK = {'heap': 1 << 20, 'bytes': 1 << 20, 'files': 4, 'connections': 2, 'timers': 10}
FEWEST_SAMPLES = 12


def check(history):
    samples = history.of('sample')
    if len(samples) < FEWEST_SAMPLES:
        return [f'{len(samples)} samples are too few']
    third = len(samples) // 3
    found = []
    for what, slack in SLACK.items():
        before = max(sample[what] for sample in samples[third : 2 * third])
        after = min(sample[what] for sample in samples[-(third // 2) :])
        if after > before + slack:
            found.append(f'{what} grew from at most {before} to at least {after}')
    return found
