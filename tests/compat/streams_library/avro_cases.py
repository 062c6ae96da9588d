"""Generates Avro types: a writer's schema, an evolved reader's schema, the C++ type for that, and values."""

import base64
import dataclasses
import datetime
import decimal
import itertools
import random
import uuid
from collections.abc import Callable

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)


@dataclasses.dataclass
class Case:
    writer: object
    reader: object
    cpp: str
    draw: Callable  # a value for Apache's library, and the JSON form of the C++ object that it must become


def leaf(schema, cpp, draw, to_avro=lambda value: value):
    return Case(schema, schema, cpp, lambda: (to_avro(value := draw()), value))


def renamed(schema, as_alias):
    """Gives every field and named type another name: in place of its own, or as an alias."""
    if isinstance(schema, list):
        return [renamed(one, as_alias) for one in schema]
    if not isinstance(schema, dict):
        return schema
    out = {key: renamed(value, as_alias) for key, value in schema.items()}
    if 'name' in out:
        out |= {'aliases': [f'old_{out["name"]}']} if as_alias else {'name': f'old_{out["name"]}'}
    return out


class Generator(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self.declarations = []
        self.names = (f'T{number}' for number in itertools.count())
        self.leaves = []

    def shuffled(self, items):
        return self.sample(items, len(items))

    def integer(self, bits):
        limit = 1 << self.choice([bits - 1, self.randrange(bits)])
        return self.choice([-limit, limit - 1, self.randrange(-limit, limit)])

    def text(self):
        return ''.join(self.choices('a"\\\né€😀', k=self.choice([0, 3, 70])))

    def binary_string(self):
        value = b'\xff' + self.randbytes(self.randrange(20))
        return value, {'$base64': base64.b64encode(value).decode()}

    def time(self, name, base, cpp, limits, to_avro):
        schema = {'type': base, 'logicalType': name}
        return leaf(schema, f'std::chrono::{cpp}', lambda: self.randrange(*limits), to_avro)

    def decimal_number(self, base):
        precision = self.randint(1, 38)
        scale = self.randint(0, precision)

        def draw():
            digits = self.randrange(1, 10 ** self.randint(1, precision))
            return format(decimal.Decimal(f'{self.choice("+-")}{digits}e-{scale}'), 'f')

        schema = {**base, 'logicalType': 'decimal', 'precision': precision, 'scale': scale}
        return leaf(schema, 'dohle::Decimal', draw, decimal.Decimal)

    def enum(self):
        name, symbols = next(self.names), self.shuffled('ABCDE')
        self.declarations.append(f'enum class {name} {{ {", ".join(symbols)} }};')
        writer = {'type': 'enum', 'name': name, 'symbols': list('ABCD')}
        return Case(writer, {**writer, 'symbols': symbols}, name, lambda: (s := self.choice('ABCD'), symbols.index(s)))

    def all_leaves(self):
        def fixed(size):
            return {'type': 'fixed', 'name': next(self.names), 'size': size}

        def at(us):
            return EPOCH + datetime.timedelta(microseconds=us)

        millis, micros = (f'sys_time<std::chrono::{unit}seconds>' for unit in ('milli', 'micro'))
        return [
            leaf('boolean', 'bool', lambda: self.random() < 0.5),
            leaf('int', 'std::int32_t', lambda: self.integer(32)),
            leaf('long', 'std::int64_t', lambda: self.integer(64)),
            Case('bytes', 'bytes', 'std::string', self.binary_string),
            leaf('float', 'float', lambda: self.integer(12) / 4),
            leaf('double', 'double', lambda: self.uniform(-1e9, 1e9)),
            leaf('string', 'std::string', self.text),
            leaf('bytes', 'std::vector<std::byte>', lambda: list(self.randbytes(self.randrange(80))), bytes),
            leaf(fixed(5), 'std::array<unsigned char, 5>', lambda: list(self.randbytes(5)), bytes),
            leaf({'type': 'string', 'logicalType': 'uuid'}, 'dohle::Uuid', self.uuid_text),
            leaf(fixed(16), 'dohle::Uuid', self.uuid_text, lambda text: uuid.UUID(text).bytes),
            self.decimal_number({'type': 'bytes'}),
            self.decimal_number(fixed(17)),
            self.enum(),
            self.time('date', 'int', 'sys_days', (-9999, 99999), lambda days: at(days * 86400 * 10**6).date()),
            self.time('time-millis', 'int', 'milliseconds', (0, 86400 * 10**3), lambda ms: at(ms * 1000).time()),
            self.time('time-micros', 'long', 'microseconds', (0, 86400 * 10**6), lambda us: at(us).time()),
            self.time('timestamp-millis', 'long', millis, (-(2**40), 2**42), lambda ms: at(ms * 1000)),
            self.time('timestamp-micros', 'long', micros, (-(2**50), 2**52), at),
        ]

    def uuid_text(self):
        return str(uuid.UUID(bytes=self.randbytes(16), version=4))

    def any_type(self, depth, allows_union=True):
        if depth > 0 and self.random() < 0.5:
            unions = [self.optional, self.variant] if allows_union else []
            return self.choice([self.record, self.array, self.map, *unions])(depth - 1)
        self.leaves = self.leaves or self.shuffled(self.all_leaves())
        return self.leaves.pop()

    def array(self, depth):
        item = self.any_type(depth)

        def draw():
            pairs = [item.draw() for _ in range(self.randrange(4))]
            return tuple([pair[side] for pair in pairs] for side in (0, 1))

        schemas = ({'type': 'array', 'items': one} for one in (item.writer, item.reader))
        return Case(*schemas, f'std::vector<{item.cpp}>', draw)

    def map(self, depth):
        item = self.any_type(depth)

        def draw():
            pairs = {self.text(): item.draw() for _ in range(self.randrange(4))}
            return tuple({key: pair[side] for key, pair in pairs.items()} for side in (0, 1))

        schemas = ({'type': 'map', 'values': one} for one in (item.writer, item.reader))
        return Case(*schemas, f'std::map<std::string, {item.cpp}>', draw)

    def optional(self, depth):
        item = self.any_type(depth, allows_union=False)
        schemas = (self.shuffled(['null', one]) for one in (item.writer, item.reader))
        return Case(*schemas, f'std::optional<{item.cpp}>', lambda: self.choice([item.draw(), (None, None)]))

    def variant(self, depth):
        null, text = leaf('null', 'std::monostate', lambda: None), leaf('string', 'std::string', self.text)
        branches = self.shuffled([null, text, self.array(depth), self.record(depth)])

        def draw():
            index = self.randrange(len(branches))
            value, form = branches[index].draw()
            return value, {str(index): form}

        cpp = f'std::variant<{", ".join(one.cpp for one in branches)}>'
        return Case(self.shuffled([one.writer for one in branches]), [one.reader for one in branches], cpp, draw)

    def record(self, depth, types=()):
        """The reader drops one field and adds another. Both schemas and the struct have their own order."""
        types = types or [self.any_type(depth) for _ in range(self.randint(1, 3))]
        name, kept = next(self.names), {f'f{index}': one for index, one in enumerate(types)}
        written, default = {**kept, 'dropped': self.any_type(depth)}, [self.text()]
        members = ''.join(f'{one.cpp} {field}; ' for field, one in kept.items())
        calls = ''.join(f'field("{field}", self.{field}); ' for field in self.shuffled([*kept, 'added']))
        self.declarations.append(
            f'struct {name} {{ {members}std::vector<std::string> added;\n'
            f'  static void json_fields(auto& self, auto& field) {{ {calls}}} }};'
        )

        def draw():
            pairs = {field: one.draw() for field, one in written.items()}
            form = {field: pairs[field][1] for field in kept}
            return {field: pair[0] for field, pair in pairs.items()}, {**form, 'added': default}

        writer = [{'name': field, 'type': one.writer} for field, one in written.items()]
        reader = [{'name': field, 'type': one.reader} for field, one in kept.items()]
        reader.append({'name': 'added', 'type': {'type': 'array', 'items': 'string'}, 'default': default})
        return Case(
            *({'type': 'record', 'name': name, 'fields': self.shuffled(f)} for f in (writer, reader)), name, draw
        )

    def root(self, depth):
        """Has every kind of type."""
        nested = [make(depth) for make in (self.record, self.array, self.map, self.optional, self.variant)]
        # Apache's Python library does not promote the items of an array or map.
        promoted = [
            dataclasses.replace(leaf('int', 'std::int64_t', lambda: self.integer(32)), reader='long'),
            dataclasses.replace(leaf('int', 'float', lambda: self.integer(20)), reader='float'),
            dataclasses.replace(leaf('long', 'double', lambda: self.integer(50)), reader='double'),
            dataclasses.replace(leaf('float', 'double', lambda: self.integer(24) / 1024), reader='double'),
        ]
        return self.record(depth, self.all_leaves() + promoted + nested)
