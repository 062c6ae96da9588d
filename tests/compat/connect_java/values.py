"""Random values of every Connect type, in JsonConverter's envelope."""

import base64

LOGICAL = 'org.apache.kafka.connect.data.'


def random_envelope(random):
    schema, draw = _struct(random, 2)
    return {'schema': schema, 'payload': draw()}


def _struct(random, depth):
    fields = {f'필드{number}': _type(random, depth) for number in range(random.randint(1, 5))}
    return (
        {'type': 'struct', 'fields': [{'field': name, **schema} for name, (schema, _) in fields.items()]},
        lambda: {name: draw() for name, (_, draw) in fields.items()},
    )


def _type(random, depth):
    """A schema, and a function that draws a value for it."""

    def binary():
        return base64.b64encode(random.randbytes(random.randint(1, 20))).decode()

    choices = [
        *(
            ({'type': f'int{bits}'}, lambda bits=bits: random.choice([-(2 ** (bits - 1)), 2 ** (bits - 1) - 1, 0]))
            for bits in (8, 16, 32, 64)
        ),
        *(({'type': name}, lambda: random.uniform(-1e9, 1e9)) for name in ('float', 'double')),
        *(
            ({'type': base, 'name': LOGICAL + name}, lambda: random.randrange(50_000))
            for name, base in (('Date', 'int32'), ('Time', 'int32'), ('Timestamp', 'int64'))
        ),
        ({'type': 'boolean'}, lambda: random.random() < 0.5),
        ({'type': 'string'}, lambda: ''.join(random.choices('a"\\\t\0한😀', k=4))),
        ({'type': 'bytes'}, binary),
        ({'type': 'bytes', 'name': LOGICAL + 'Decimal', 'parameters': {'scale': str(random.randint(-3, 30))}}, binary),
    ]
    schema, draw = random.choice(choices)
    if depth > 0 and random.random() < 0.4:
        inner, element = _type(random, depth - 1)
        schema, draw = random.choice(
            [
                ({'type': 'array', 'items': inner}, lambda: [element() for _ in range(random.randrange(3))]),
                ({'type': 'map', 'keys': {'type': 'int8'}, 'values': inner}, lambda: [[7, element()]]),
                _struct(random, depth - 1),
            ]
        )
    elif random.random() < 0.3:
        schema['default'] = draw()
    return (
        (schema | {'optional': True}, lambda: random.choice([None, draw()]))
        if random.random() < 0.3
        else (schema, draw)
    )
