"""C16: after the last fault every partition has a leader and a full ISR, every group whose members are gone is empty, and every transaction has
ended."""


def check(history):
    if history.of('settled'):
        return []
    problems = [event['why'] for event in history.of('unsettled') if event['w'] == 'inspector']
    return [f'the cluster did not settle: {problems[-1] if problems else "it was not inspected"}']
