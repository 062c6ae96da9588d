"""registry_serde() for structs, compared with Apache Avro's Python library on generated schemas and values."""

import io
import json
import urllib.request

import avro.io
import avro.schema
import dohle
import pytest

from .avro_cases import Generator

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

# For each record, given as a JSON array of bytes: prints the struct as JSON, and the record that it is written as.
MAIN = r"""
template <typename T> T checked(dohle::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(*result);
}
int main(int, char** argv) {
  using namespace dohle::streams;
  const auto serde = checked(registry_serde<Root>({{"schema.registry.url", argv[1]}}, {.text = argv[3]}));
  const auto bytes = json_serde<std::vector<unsigned char>>();
  for (std::string line; std::getline(std::cin, line);) {
    const auto in = checked(bytes.deserialize("", line));
    const auto json = dohle::Serializer<Root>::write(checked(serde.deserialize("", std::string(in.begin(), in.end()))));
    const auto out = checked(serde.serialize(argv[2], checked(dohle::Serializer<Root>::read(json))));
    std::cout << '[' << json << ',' << checked(bytes.serialize("", {out.begin(), out.end()})) << "]\n";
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


@pytest.mark.parametrize('seed', [0, *(pytest.param(seed, marks=pytest.mark.long) for seed in range(1, 13))])
def test_structs_match_apache_avro(broker, library, tmp_path, seed):
    generator = Generator(seed)
    case = generator.root(depth=seed % 4)
    includes = [f'#include <{name}>' for name in ('iostream', 'stdexcept', 'dohle/streams/registry_serde.h')]
    source = tmp_path / f'avro{seed}.cc'
    source.write_text('\n'.join([*includes, *generator.declarations, f'using Root = {case.cpp};', MAIN]))
    writer, reader = (avro.schema.parse(json.dumps(schema)) for schema in (case.writer, case.reader))
    prefixes = [register(broker, f'in{seed}', case.writer), register_with_reference(broker, f'ref{seed}', case.writer)]
    values = [case.draw() for _ in range(200)]
    records = [generator.choice(prefixes) + encode(writer, value) for value, _ in values]

    output = broker.sandbox.run(
        [library.compile(source), broker.registry_url, f'out{seed}', json.dumps(case.reader)],
        input=''.join(f'{list(record)}\n' for record in records),
    )

    prefix = register(broker, f'out{seed}-value', case.reader)
    for (_, expected), record, line in zip(values, records, output.splitlines(), strict=True):
        struct, written = json.loads(line)
        assert struct == expected
        assert bytes(written[:5]) == prefix
        assert decode(reader, reader, bytes(written[5:])) == decode(writer, reader, record[5:])
