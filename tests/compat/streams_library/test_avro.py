"""The Avro codecs of structs, JSON and Connect, compared with Apache's Python library on the same generated cases."""

import io
import json
import urllib.request
from pathlib import Path

import avro.io
import avro.schema
import dohle
import pytest

from compat.backup.site import Site
from fixtures import eventually
from fixtures.connect import Worker

from .avro_cases import Generator, renamed

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

RELAY = Path(__file__).with_name('relay.py')

# For each record, given as a JSON array of bytes: prints the struct as JSON, and the records that it is written as by
# way of the struct and by way of Avro's JSON encoding.
MAIN = r"""
template <typename T> T checked(dohle::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(*result);
}
int main(int, char** argv) {
  using namespace dohle::streams;
  const dohle::Settings settings{{"schema.registry.url", argv[1]}};
  const dohle::Schema schema{.text = argv[3]};
  const auto in_streams = checked(registry_serde<Root>(settings, schema));
  const auto in_client = checked(dohle::RegistrySerde<Root>::open(settings, schema));
  auto registry = checked(dohle::SchemaRegistry::open(settings));
  const auto bytes = json_serde<std::vector<unsigned char>>();
  for (std::string line; std::getline(std::cin, line);) {
    const auto in = checked(bytes.deserialize("", line));
    const auto json = dohle::serialize(checked(in_streams.deserialize("", in)));
    std::cout << '[' << json;
    for (const std::string& out : {
             checked(in_streams.serialize(argv[2], checked(dohle::Serializer<Root>::read(json)))),
             checked(in_client.serialize(argv[2], checked(in_client.deserialize({.value = in})))),
             checked(registry.serialize(argv[2], schema, checked(registry.deserialize({.value = in}, false, schema, dohle::JsonForm::kExact))))}) {
      std::cout << ',' << checked(bytes.serialize("", {out.begin(), out.end()}));
    }
    std::cout << "]\n";
  }
}
"""


@pytest.fixture(scope='module')
def broker(shards):
    with dohle.Broker(shards=shards, registry=True) as started:
        yield started


def register(broker, subject, schema, references=()):
    """Returns the prefix of its records."""
    body = json.dumps({'schema': json.dumps(schema), 'references': references}).encode()
    url = f'{broker.registry_url}/subjects/{subject}/versions'
    with urllib.request.urlopen(urllib.request.Request(url, body, {'Content-Type': 'application/json'})) as response:
        return json.load(response)['id'].to_bytes(5)


def register_with_reference(broker, subject, schema):
    field = next(one for one in schema['fields'] if isinstance(one['type'], dict) and one['type']['type'] == 'record')
    name = field['type']['name']
    register(broker, f'{subject}-part', field['type'])
    fields = [{**one, 'type': name} if one is field else one for one in schema['fields']]
    reference = {'name': name, 'subject': f'{subject}-part', 'version': 1}
    return register(broker, subject, {**schema, 'fields': fields}, [reference])


def encode(schema, value):
    buffer = io.BytesIO()
    avro.io.DatumWriter(schema).write(value, avro.io.BinaryEncoder(buffer))
    return buffer.getvalue()


def decode(writer, reader, data):
    buffer = io.BytesIO(data)
    value = avro.io.DatumReader(writer, reader).read(avro.io.BinaryDecoder(buffer))
    assert buffer.read() == b''
    return value


@pytest.fixture(scope='module')
def worker(broker):
    converter = {
        '': 'io.confluent.connect.avro.AvroConverter',
        '.schema.registry.url': broker.registry_url,
        '.auto.register.schemas': False,
        '.use.latest.version': True,
        '.latest.compatibility.strict': False,
    }
    return Worker(
        broker, {'program.path': RELAY, **{f'value.converter{key}': value for key, value in converter.items()}}
    )


def through_connect(worker, records, source, target, file):
    """A sink reads the records, and a source writes their values with the latest schema of `target`."""
    site = Site(worker.broker)
    site.create(target)
    site.write(source, records, partition=0)
    for kind, config in (('Sink', {'topics': source, 'program.schemas': 'true'}), ('Source', {'topic': target})):
        config |= {'connector.class': f'dohle.Program{kind}Connector', 'program': str(RELAY), 'file': str(file)}
        connector = worker.create(f'{kind}-{source}', config)
        summary = eventually(connector.summary, lambda now: now.get('records') == len(records) or 'trace' in now)
        connector.delete()
        assert 'trace' not in summary, summary['trace']
    return site.values(target)


@pytest.mark.parametrize('seed', range(13))
def test_codecs_match_apache_avro(broker, worker, library, tmp_path, seed):
    generator = Generator(seed)
    case = generator.root(depth=seed % 4)
    headers = ('iostream', 'stdexcept', 'dohle/decimal.h', 'dohle/streams/registry_serde.h')
    includes = [f'#include <{name}>' for name in headers]
    source = tmp_path / f'avro{seed}.cc'
    source.write_text('\n'.join([*includes, *generator.declarations, f'using Root = {case.cpp};', MAIN]))
    writer, reader = (avro.schema.parse(json.dumps(schema)) for schema in (case.writer, case.reader))
    # Apache's Python library ignores aliases. Names do not change the bytes, so it gets the original ones.
    own = renamed(case.reader, as_alias=True)
    prefixes = [
        register(broker, f'in{seed}-value', case.writer),
        register_with_reference(broker, f'ref{seed}', case.writer),
        register(broker, f'renamed{seed}', renamed(case.writer, as_alias=False)),
    ]
    prefix = register(broker, f'out{seed}-value', own)
    values = [case.draw() for _ in range(200)]
    records = [generator.choice(prefixes) + encode(writer, value) for value, _ in values]

    output = broker.sandbox.run(
        [library.compile(source), broker.registry_url, f'out{seed}', json.dumps(own)],
        input=''.join(f'{list(record)}\n' for record in records),
    )
    relayed = through_connect(worker, records, f'in{seed}', f'out{seed}', tmp_path / 'values')

    for (_, expected), record, line, by_connect in zip(values, records, output.splitlines(), relayed, strict=True):
        struct, *others = json.loads(line)
        assert struct == expected
        resolved = decode(writer, reader, record[5:])
        for codec, written in zip(('Streams', 'RegistrySerde', 'JSON', 'Connect'), (*others, by_connect), strict=True):
            assert bytes(written[:5]) == prefix, codec
            assert decode(reader, reader, bytes(written[5:])) == resolved, codec


MONEY = {'type': 'bytes', 'logicalType': 'decimal', 'precision': 9}
MILLIS = {'type': 'long', 'logicalType': 'timestamp-millis'}


@pytest.mark.parametrize(
    ('written', 'latest', 'body', 'cause'),
    [
        ({**MONEY, 'scale': 2}, {**MONEY, 'scale': 3}, b'\2\7', 'scale'),
        (MILLIS, {**MILLIS, 'logicalType': 'timestamp-micros'}, b'\2', 'unit'),
        ('int', 'float', b'\x82\x80\x80\x10', 'fit'),
    ],
)
def test_connect_rejects_a_value_that_the_latest_schema_would_change(worker, tmp_path, written, latest, body, cause):
    prefix, _ = (
        register(
            worker.broker,
            f'{side}-{cause}-value',
            {'type': 'record', 'name': 'R', 'fields': [{'name': 'v', 'type': one}]},
        )
        for side, one in (('in', written), ('out', latest))
    )
    with pytest.raises(AssertionError, match=f'v: .* does not .*{cause}'):
        through_connect(worker, [prefix + body], f'in-{cause}', f'out-{cause}', tmp_path / 'values')
