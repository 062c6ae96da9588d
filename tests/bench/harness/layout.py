"""Which rows of which suites the manual shows."""

from .chart import Load
from .page import Block, Row

CPU_REQUEST = 'us CPU a request'
DEFAULTS, BOTH, NEITHER = 'Defaults*', 'Both flush*', 'Neither flushes*'


def production(label: str, title: str, unit: str, table: str = DEFAULTS) -> Row:
    return Row(label, 'production', title, unit, table, is_higher_better=unit in ('MiB/s', ''))


def sustained(label: str, title: str = '', table: str = 'Loopback') -> list[Row]:
    title = title or label
    return [
        Row(f'{label}: throughput', 'sustained', f'{title}: MiB/s', 'MiB/s', table, is_higher_better=True),
        Row(f'{label}: CPU per GiB', 'sustained', f'{title}: broker CPU, s/GiB', 's', table),
        Row(f'{label}: p99 latency', 'sustained', f'{title}: p99, µs', 'µs', table),
    ]


def percentiles(label: str, title: str, table: str) -> list[Row]:
    return [Row(f'{label} {each} latency', 'sustained', f'{title} {each}, µs', 'µs', table) for each in ('p50', 'p99')]


def keyed(load: str, label: str, figure: str, unit: str = '') -> Row:
    return Row(
        f'{load}: {label}',
        'keyed',
        f'{load}: {figure}',
        unit,
        is_higher_better=figure == 'records/s',
        is_optional=load == 'Java',
    )


def distant(table: str) -> list[Row]:
    return [
        *sustained('128 KiB batches', table=table),
        *sustained('16 KiB batches', table=table),
        *percentiles('Single records:', 'single records:', table),
        Row('Single records: CPU per request', 'sustained', 'single records: broker CPU, µs/request', 'µs', table),
    ]


def same_durability(name: str, table: str) -> list[Row]:
    return [
        production(f'{name}, large batches: throughput', 'large batches: MiB/s', 'MiB/s', table),
        production(f'{name}, large batches: CPU per GiB', 'large batches: broker CPU, s/GiB', 's', table),
        production(f'{name}, large batches: p99 latency', 'large batches: p99, µs', 'µs', table),
        production(f'{name}, single records: requests per second', 'single records: requests/s', '', table),
        production(f'{name}, single records: CPU per request', 'single records: broker CPU, µs/request', 'µs', table),
        production(f'{name}, single records: p99 latency', 'single records: p99, µs', 'µs', table),
    ]


def latency(name: str, table: str) -> list[Row]:
    return [
        Row(
            f'{name}: highest rate achieved, requests per second',
            'latency',
            'highest rate achieved*',
            '',
            table,
            is_higher_better=True,
        ),
        Row(f'{name}, 1,000 per second: Produce p50', 'latency', '1,000/s: Produce p50, µs', 'µs', table),
        Row(f'{name}, 1,000 per second: Produce p99', 'latency', '1,000/s: Produce p99, µs', 'µs', table),
        Row(f'{name}, 1,000 per second: end-to-end p99', 'latency', '1,000/s: End to end p99, µs', 'µs', table),
    ]


def connect(name: str, table: str, is_optional: bool = False) -> list[Row]:
    return [
        Row(f'{name}: time per row', 'connect', 'us a row', 'µs', table, is_optional=is_optional),
        Row(f'{name}: CPU per row', 'connect', 'us CPU a row', 'µs', table, is_optional=is_optional),
    ]


def connect_java(name: str, table: str) -> list[Row]:
    return [
        Row(f'{name}: rows per second', 'connect_java', 'rows a second', '', table, is_higher_better=True),
        Row(f'{name}: resident memory', 'connect_java', 'resident memory*', 'MiB', table),
    ]


def mirror(name: str, codec: str) -> list[Row]:
    return [
        Row(f'{name}: time per GiB', 'mirror', f'compression {codec}: s/GiB', 's'),
        Row(f'{name}: CPU per GiB', 'mirror', f'compression {codec}: CPU-s/GiB', 's'),
    ]


def backup(name: str, title: str) -> list[Row]:
    return [
        *(
            Row(f'{name}: {step}', 'backup', f'{title}: {step}, MiB/s', 'MiB/s', is_higher_better=True)
            for step in ('backup', 'restore')
        ),
        *(
            Row(f'{name}: peak memory of the {step}', 'backup', f'{title}: {step}, peak MiB', 'MiB')
            for step in ('backup', 'restore')
        ),
        Row(
            f'{name}: backup with zstd and a key',
            'backup',
            f'{title}: backup with zstd and a key, MiB/s',
            'MiB/s',
            is_higher_better=True,
            is_optional=True,
        ),
        Row(
            f'{name}: its peak memory',
            'backup',
            f'{title}: backup with zstd and a key, peak MiB',
            'MiB',
            is_optional=True,
        ),
        Row(f'{name}: a backup with nothing new', 'backup', f'{title}: a backup with nothing new, s', 's'),
    ]


def streams(name: str, title: str) -> list[Row]:
    return [
        Row(f'{name}: CPU per record', 'streams', f'{title}: ns CPU', 'ns'),
        Row(f'{name}: memory', 'streams', f'{title}: MiB', 'MiB'),
    ]


def failover(name: str, table: str) -> list[Row]:
    clients = [
        f'librdkafka {version}, {settings}'
        for version in ('2.0.2', '2.16.0')
        for settings in ('default settings', 'idempotent')
    ]
    return [
        *(Row(f'{name}: {client}', 'failover', f'{client}, ms', 'ms', table, is_optional=True) for client in clients),
        Row(f'{name}: a client with minimal backoff', 'failover', 'a client that hardly waits, ms', 'ms', table),
    ]


def slow_disk(label: str, role: str) -> list[Row]:
    return [
        Row(f'{label}: p50 while the disk is healthy', 'slow_disk', f'*; {role}: healthy p50, ms', 'ms'),
        Row(f'{label}: p50 of the worst second, from 5 s on', 'slow_disk', f'*; {role}: p50 after 5 s, ms', 'ms'),
        Row(f'{label}: longest wait', 'slow_disk', f'*; {role}: longest wait, s', 's'),
    ]


def validation(label: str, title: str) -> list[Row]:
    return [
        Row(label, 'schema_validation', f'{title}: ns CPU a record', 'ns'),
        Row(f'{label}: relative', 'schema_validation', f'{title}: ns CPU a record', 'ns', is_relative=True),
    ]


def plan(situation: str, title: str) -> Row:
    return Row(
        f'A plan for 1,000 brokers and a million replicas: {situation}',
        'balancer',
        f'{title}: *',
        's',
        is_optional=True,
    )


def controller(label: str, title: str, unit: str) -> Row:
    return Row(label, 'controller_scale', title, unit)


CHART = [
    Load('Full speed', 'keyed records, three zones', 'keyed', 'Full speed'),
    Load('Paced', '4,800 records a second', 'keyed', 'Paced', (None, 'CPU per record', 'p99 latency')),
]

BLOCKS = [
    Block(
        'keyed',
        [
            keyed('Full speed', 'records per second', 'records/s'),
            keyed('Full speed', 'CPU per record', 'broker CPU, µs/record', 'µs'),
            keyed('Full speed', 'p99 latency', 'p99, µs', 'µs'),
            keyed('Full speed', 'bytes written per byte stored', 'bytes written/stored'),
            keyed('Full speed', 'disk writes per second and broker', 'writes/s of a broker'),
            keyed('Paced', 'p50 latency', 'p50, µs', 'µs'),
            keyed('Paced', 'p99 latency', 'p99, µs', 'µs'),
            keyed('Paced', 'CPU per record', 'broker CPU, µs/record', 'µs'),
            keyed('Paced', 'bytes written per byte stored', 'bytes written/stored'),
            keyed('Paced', 'disk writes per second and broker', 'writes/s of a broker'),
            keyed('Java', 'p50 latency', 'p50, µs', 'µs'),
            keyed('Java', 'p99 latency', 'p99, µs', 'µs'),
            keyed('Java', 'end-to-end p99 latency', 'end-to-end p99, µs', 'µs'),
            keyed('Java', 'CPU per record', 'broker CPU, µs/record', 'µs'),
        ],
    ),
    Block(
        'shards',
        [
            Row("Throughput relative to Kafka's", 'keyed', "Shards: * Kafka's records/s", is_optional=True),
            Row("CPU per record relative to Kafka's", 'keyed', "Shards: * Kafka's broker CPU*", is_optional=True),
            Row('CPU per record relative to one shard', 'keyed', 'Shards: CPU relative*'),
            Row('Paced: p50 latency relative to one shard', 'keyed', 'Paced shards: p50 relative*'),
            Row('Paced: socket sends per request', 'keyed', 'Paced shards: with eight, socket sends*'),
            Row('Paced: journal flushes per request', 'keyed', 'Paced shards: with eight, journal rounds*'),
            Row('Eight threads: CPU per record relative to one shard', 'keyed', 'Threads: CPU relative*'),
            Row('Eight threads: the same for the busiest thread', 'keyed', 'Threads: busiest thread relative*'),
        ],
        against=None,
    ),
    Block(
        'zones',
        [
            *distant('Zones'),
            *percentiles('Transactions:', 'transactions:', 'Zones'),
            *sustained('3,000 IOPS, 128 KiB batches', '128 KiB batches', 'Limited volumes'),
            *sustained('3,000 IOPS, 16 KiB batches', '16 KiB batches', 'Limited volumes'),
            *percentiles('Follower fetching: end-to-end', 'single records: end-to-end', 'Follower fetching'),
        ],
    ),
    Block('regions', distant('Regions')),
    Block(
        'sustained',
        [
            *sustained('128 KiB batches'),
            *sustained('16 KiB batches'),
            *sustained('128 KiB batches with consumers'),
            *sustained('New topics, 128 KiB batches', 'new topics, 128 KiB batches'),
            *sustained('New topics, 16 KiB batches', 'new topics, 16 KiB batches'),
        ],
    ),
    Block(
        'production',
        [
            production('Large batches: throughput', 'large batches: MiB/s', 'MiB/s'),
            production(
                'Large batches: throughput until all is on disk', 'large batches: MiB/s until all is on disk', 'MiB/s'
            ),
            production('Large batches: CPU per GiB', 'large batches: broker CPU, s/GiB', 's'),
            production('Large batches: CPU of the whole machine per GiB', 'large batches: machine CPU, s/GiB', 's'),
            production('Large batches: p50 latency', 'large batches: p50, µs', 'µs'),
            production('Large batches: p99 latency', 'large batches: p99, µs', 'µs'),
            production('Large batches with consumers: throughput', 'large batches with consumers: MiB/s', 'MiB/s'),
            production(
                'Large batches with consumers: CPU per GiB', 'large batches with consumers: broker CPU, s/GiB', 's'
            ),
            production('Large batches with consumers: p50 latency', 'large batches with consumers: p50, µs', 'µs'),
            production('Large batches with consumers: p99 latency', 'large batches with consumers: p99, µs', 'µs'),
            production('Single records: requests per second', 'single records: requests/s', ''),
            production('Single records: CPU per request', 'single records: broker CPU, µs/request', 'µs'),
            production(
                'Single records: CPU of the whole machine per request', 'single records: machine CPU, µs/request', 'µs'
            ),
            production('Single records: p99 latency', 'single records: p99, µs', 'µs'),
            production(
                'Single records: CPU with `shards=4` over `shards=1`',
                'single records: broker CPU with four shards*',
                '',
            ),
            production('Resident memory of the three nodes', 'large batches: resident memory, MiB', 'MiB'),
        ],
        notes=[
            production(
                'Without a broker, the disk writes and flushes three copies at {} each.',
                'MiB/s for each*: the faster',
                'MiB/s',
                'The disk*',
            ),
            Row("Kafka's warm-up took {}.", 'production', "Kafka's warm-up, s", 's', is_optional=True),
        ],
    ),
    Block('same-durability', [*same_durability('Both flush', BOTH), *same_durability('Neither flushes', NEITHER)]),
    Block(
        'failover',
        [
            *failover('A broker', '* that is not the active *'),
            *failover('The active controller', '* that is the active *'),
            Row(
                '10,000 partitions have new leaders (one run, without flushing)',
                'cluster',
                '* have another leader *',
                's',
            ),
        ],
        against=None,
    ),
    Block(
        'slow-disk',
        [*slow_disk('Where it follows', 'follows'), *slow_disk('Where it leads', 'leads')],
        images={'slow-disk.svg': "Commit latency of Dohle and Kafka over time, while one broker's disk turns slow"},
    ),
    Block(
        'latency',
        [*latency('Plaintext', 'Plaintext*'), *latency('TLS', 'TLS*')],
        images={'latency.svg': 'The p50, p99 and p99.9 latency of Dohle and Kafka against offered load'},
    ),
    Block(
        'java-tools',
        [
            Row(
                '`kafka-producer-perf-test`: throughput',
                'java-tools',
                'producer: MiB/s',
                'MiB/s',
                is_higher_better=True,
            ),
            Row('`kafka-producer-perf-test`: broker CPU per GiB', 'java-tools', 'producer: broker CPU, s/GiB', 's'),
            Row(
                '`kafka-consumer-perf-test`: throughput',
                'java-tools',
                'consumer: MiB/s',
                'MiB/s',
                is_higher_better=True,
            ),
            Row('`kafka-consumer-perf-test`: broker CPU per GiB', 'java-tools', 'consumer: broker CPU, s/GiB', 's'),
            Row('`kafka-e2e-latency`: mean', 'java-tools', 'end-to-end latency: mean, ms', 'ms'),
            Row(
                '`kafka-e2e-latency`: p99, in whole milliseconds',
                'java-tools',
                'end-to-end latency: p99, whole ms',
                'ms',
            ),
        ],
    ),
    Block(
        'one-node',
        [
            Row('Produce of one record, 1 connection: CPU per request', 'small', f'1 connection: {CPU_REQUEST}', 'µs'),
            Row(
                'Produce of one record, 32 connections: CPU per request',
                'small',
                f'32 connections: {CPU_REQUEST}',
                'µs',
            ),
            Row('Produce of one record, 32 connections: p99 latency', 'small', '32 connections: p99, us', 'µs'),
            Row(
                'Produce of one record, 32 connections: resident memory',
                'small',
                '32 connections: resident memory, MiB',
                'MiB',
            ),
            Row('Produce of one record, 100 connections: p99 latency', 'small', '100 connections: p99, us', 'µs'),
            Row(
                '1,000 connections with 10 requests per second each: CPU per request',
                'small',
                f'* requests a second each: {CPU_REQUEST}',
                'µs',
            ),
            Row(
                'Both flush, 32 connections, 1,000 partitions: requests per second',
                'small',
                'after fdatasync*: requests a second',
                is_higher_better=True,
            ),
            Row(
                'Only Dohle flushes, as by default, 32 connections: p99 latency', 'small', 'p99, us: ours after*', 'µs'
            ),
            Row('1 KiB records in batches of 128 KiB: CPU per GiB', 'batches', '1 KiB records*: CPU-s/GiB', 's'),
            Row('100-byte records in batches of 16 KiB: CPU per GiB', 'batches', '100 B records*: CPU-s/GiB', 's'),
            Row('JSON in zstd batches: CPU per uncompressed GiB', 'batches', 'zstd*: CPU-s/GiB', 's'),
            Row('JSON in zstd batches: p99.9 latency', 'batches', 'zstd*: p99.9, us', 'µs'),
            Row('JSON in snappy batches: CPU per uncompressed GiB', 'batches', 'snappy*: CPU-s/GiB', 's'),
            Row('Fetches of 1 MiB, 16 consumers: CPU per GiB', 'fetch', '16 readers: CPU-s/GiB', 's'),
            Row('Fetches of 1 MiB, 16 consumers: p99 latency', 'fetch', '16 readers: p99, us', 'µs'),
            Row(
                '16 consumers at the end of a partition: CPU per batch delivered',
                'fetch',
                f'16 readers, a batch that came: {CPU_REQUEST}',
                'µs',
            ),
            Row('Reading 8 GiB from disk while producing 50 MB/s', 'fetch', 'until it has read all, s', 's'),
            Row("The producers' p99 latency before that read", 'fetch', "producers' p99 before, us", 'µs'),
            Row("The producers' p99 latency during a read from disk", 'fetch', "producers' p99 meanwhile, us", 'µs'),
        ],
    ),
    Block(
        'features',
        [
            Row('A classic group of 500 members joins: CPU', 'groups', '* classic members joins: CPU, ms', 'ms'),
            Row('A consumer-protocol group of 500 members becomes stable: CPU', 'groups', '* settles: CPU, ms', 'ms'),
            Row(
                '100 idle consumers of 1,000 partitions each: share of a core',
                'idle',
                '*00 partitions each: CPU, % of a core',
                '%',
            ),
            Row('A transaction of 100 records over 4 partitions: CPU', 'transactions', f'*: {CPU_REQUEST}', 'µs'),
            Row("One of Java's share consumers: CPU per record", 'share', '1 consumer: ns CPU a record', 'ns'),
            Row('50 share consumers: CPU per record', 'share', '* consumers: ns CPU a record', 'ns'),
            Row('Compacting 4 GiB with a million keys: CPU per GiB', 'compaction', 'CPU-s/GiB', 's'),
            Row('Produce over TLS, batches of 128 KiB: CPU per GiB', 'security', 'produce: CPU-s/GiB', 's'),
            Row('Fetch over TLS: CPU per GiB', 'security', 'fetch: CPU-s/GiB', 's'),
            Row('Produce during 500 concurrent TLS handshakes: p99 latency', 'security', 'p99, us', 'µs'),
            Row(
                'Produce of one record with 10,000 ACLs: CPU per request',
                'security',
                f'32 connections: {CPU_REQUEST}',
                'µs',
            ),
        ],
    ),
    Block(
        'schema-validation',
        [
            *validation('Avro, single records of 100 bytes', 'AVRO, 1 x *'),
            *validation('Avro, 150 records of 100 bytes', 'AVRO, 150 x *'),
            *validation('Avro, 128 records of 1 KB, zstd', 'AVRO, * zstd'),
            *validation('Protobuf, 128 records of 1 KB', 'PROTOBUF, *'),
            *validation('JSON Schema, 128 records of 1 KB', 'JSON, *'),
        ],
        columns={'No validation': 'no check', 'Schema ids': 'Dohle', 'Payloads': 'payloads'},
    ),
    Block(
        'startup',
        [
            Row('Format and start, to the first accepted Produce', 'start', 'format and start*', 'ms'),
            Row('From Python, to the first acknowledged record', 'start', 'from Python*', 'ms'),
            Row('An idle node: resident memory', 'start', 'resident memory idle, MiB', 'MiB'),
            Row('1,000 partitions: create and write to each', 'start', '* partitions created*', 's'),
            Row('5,000 partitions: clean restart', 'start', 'clean restart*', 'ms'),
            Row('5,000 partitions: resident memory', 'start', 'resident memory with*', 'MiB'),
            Row('100,000 partitions: start after a clean shutdown', 'scale', '*: clean start, s', 's'),
            Row('100,000 partitions: start after `kill -9`', 'scale', '*: start after kill -9, s', 's'),
            Row('100,000 partitions: resident memory', 'scale', '* each: resident memory, MiB', 'MiB'),
            Row('Start after `kill -9` with 50 GiB of records, relative to 1 GiB', 'scale', 'the last of these*', ''),
            Row('`dohle dev --all`: startup time, relative to a broker alone', 'start', 'all servers are ready*', ''),
            Row('`dohle dev --all`: resident memory', 'start', 'resident memory of all servers*', 'MiB'),
            Row('The same with `--sample`: share of a core', 'start', 'CPU of all servers*', '%'),
            Row('The same with `--sample`: disk space after a minute', 'start', 'disk space after*', 'MiB'),
        ],
    ),
    Block(
        'clients',
        [
            Row('Producing 100-byte records: CPU per record', 'clients', 'sends 100 bytes: ns*', 'ns'),
            Row('Producing 1 KiB records: CPU per record', 'clients', 'sends 1024 bytes: ns*', 'ns'),
            Row('Consuming 100-byte records: CPU per record', 'clients', 'reads 100 bytes: ns*', 'ns'),
            Row('Consuming 1 KiB records: CPU per record', 'clients', 'reads 1024 bytes: ns*', 'ns'),
        ],
        against='librdkafka',
    ),
    Block(
        'connect',
        [
            *connect('PostgreSQL snapshot', '* rows of a table into a topic'),
            *connect('PostgreSQL changes', '*[0-9] changes in transactions*'),
            *connect('MariaDB snapshot', '* rows of a MariaDB table*', is_optional=True),
            *connect('MariaDB changes', '* MariaDB changes*', is_optional=True),
            *connect('JDBC sink into PostgreSQL', '* into a table'),
            Row(
                'Resident memory after these PostgreSQL loads',
                'connect',
                'resident memory, MiB',
                'MiB',
                '* into a table',
            ),
            Row('Peak memory for MariaDB changes of 500 kB each', 'connect', 'changes', 'MiB', is_optional=True),
        ],
    ),
    Block(
        'connect_java',
        [*connect_java('PostgreSQL snapshot', '*snapshot*'), *connect_java('JDBC sink into PostgreSQL', '*JDBC sink*')],
    ),
    Block(
        'parquet',
        [
            Row(f'Parquet with {codec}: CPU per MB of input', 'parquet', f'{codec}: ms CPU a MB', 'ms')
            for codec in ('snappy', 'zstd', 'gzip')
        ],
        against=None,
    ),
    Block(
        'mirror',
        [
            *mirror('Uncompressed source', 'none'),
            *mirror('LZ4 source', 'lz4'),
            Row('Resident memory', 'mirror', 'compression none: resident memory, MiB', 'MiB'),
            Row(
                '`dohle mirror --verify`, uncompressed: CPU per GiB',
                'mirror',
                'compression none: CPU-s/GiB of --verify',
                's',
            ),
            Row('50 ms of round trip to the source: time per GiB', 'mirror', '* to the source: s/GiB', 's'),
            Row('50 ms of round trip to the target: time per GiB', 'mirror', '* to the target: s/GiB', 's'),
        ],
    ),
    Block(
        'backup',
        [
            *backup('8 partitions', '8 partitions'),
            *backup('Ten times the data', 'ten times the data'),
            *backup('10,000 partitions', '*00 partitions'),
        ],
        against='Mirror',
    ),
    Block(
        'console',
        [
            Row('Start', 'console', 'start, ms', 'ms'),
            Row(
                'First list after the start, which waits for the first sample of the cluster',
                'console',
                'first list*',
                'ms',
            ),
            Row('List of topics: API response', 'console', '/topics, ms', 'ms'),
            Row('List of groups: API response', 'console', '/groups, ms', 'ms'),
            Row(
                'List of topics in Chromium, from loading the URL to the first row',
                'console',
                'page *topics in Chromium, ms',
                'ms',
                is_optional=True,
            ),
            Row(
                'Search without a match in uncompressed 200-byte records',
                'console',
                'search from the oldest record: MB/s',
                'MB/s',
            ),
            Row('That search: CPU per GB', 'console', 'search from the oldest record: CPU-s/GB', 's'),
            Row('A field filter with two conditions on JSON: CPU per GB', 'console', 'field filter*', 's'),
            Row('Peak resident memory, with idle topics', 'console', 'peak resident memory, MiB', 'MiB'),
        ],
        against=None,
    ),
    Block(
        'rest_proxy',
        [
            Row('Records per second', 'rest_proxy', 'records a second', is_higher_better=True),
            Row("The proxy's CPU per record", 'rest_proxy', "the proxy's CPU*", 'µs'),
            Row('Resident memory with 1,000 consumer instances', 'rest_proxy', 'resident memory, MiB', 'MiB'),
        ],
        against='Native producer',
    ),
    Block(
        'streams',
        [
            *streams('Word count, 10 million words', 'word count, a word'),
            *streams('Windowed count, 2 million records', 'windowed count'),
            *streams('Stream-table join, 2 million', 'stream-table join'),
            *streams('Stream-stream join, 2 million', 'stream-stream join'),
            Row('Restoring the stream-stream join: time', 'streams', 'restore*: s', 's'),
            Row('Restoring the stream-stream join: CPU', 'streams', 'restore*: s CPU', 's'),
            Row(
                'Memory that a store of 320 MiB adds, with a budget of 32 MiB',
                'streams',
                'resident with the store*',
                'MiB',
            ),
        ],
        against='Java',
    ),
    Block(
        'tiered',
        [
            Row('Upload to a directory: CPU per GiB', 'tiered', 'CPU-s/GiB uploaded', 's'),
            Row('Read from it: CPU per GiB', 'tiered', 'CPU-s/GiB read back', 's'),
            Row('One consumer reads from the S3 stub', 'tiered', 'MB a second', 'MB/s'),
            Row(
                "Producers' p99 latency without that consumer", 'tiered', "producers' p99 without the reader, us", 'µs'
            ),
            Row("Producers' p99 latency beside it, relative to that", 'tiered', '*, over that without'),
            Row('Memory for the metadata of a million remote segments', 'tiered', 'resident in addition, MiB', 'MiB'),
        ],
    ),
    Block(
        'balancer',
        [
            plan('one is new', 'one new broker'),
            plan('100 are new', 'hundred new brokers'),
            plan('100 are dead', 'hundred dead brokers'),
            plan('unequal racks', 'unequal racks'),
            Row('Time to fill the fourth broker', 'balancer', 'time to balance, s', 's'),
            Row('Bytes moved, relative to a quarter of all', 'balancer', 'bytes moved*'),
            Row("Producers' p99 latency at rest", 'balancer', 'Produce p99 at rest, µs', 'µs'),
            Row(
                "Producers' p99 latency during the moves, relative to that",
                'balancer',
                'that relative to the p99 at rest',
            ),
        ],
        against=None,
    ),
    Block(
        'controller',
        [
            controller('Memory of the active controller', 'memory of the active*', 'MB'),
            controller('Memory of a standby controller', 'memory of a standby*', 'MB'),
            controller('An idle second: CPU', 'idle: CPU*', 'ms'),
            controller('An idle second: traffic', 'idle: traffic*', 'MB'),
            controller('A broker fails: CPU', 'a broker fails: CPU*', 'ms'),
            controller('A broker fails: traffic', 'a broker fails: traffic*', 'MB'),
            controller("Another broker's CPU to load that change", 'a broker fails: another*', 'ms'),
            controller('Rolling restart, per broker: CPU', 'rolling restart, per broker: CPU, ms', 'ms'),
            controller('Rolling restart, per broker: traffic', 'rolling restart, per broker: traffic*', 'MB'),
            controller('Preferred elections for a tenth of the partitions: CPU', 'preferred elections for*', 'ms'),
            controller('Preferred elections: longest pause', 'preferred elections: longest*', 'ms'),
            controller("Controller failover: the new controller's CPU in 15 s", 'controller failover: the new*', 'ms'),
            controller('Controller failover: longest pause', 'controller failover: longest*', 'ms'),
            controller('Encoding a snapshot, which the other rows exclude: CPU', 'a snapshot: CPU*', 'ms'),
            controller('Size of a snapshot', 'a snapshot: size*', 'MB'),
        ],
        columns={
            size: f'Dohle, {size}'
            for size in (f'{brokers:,} brokers, {1000 * brokers:,} partitions' for brokers in (10, 100, 1000))
        },
    ),
]

# The blocks that are part of a component's guide.
GUIDES = {
    'schema-validation': 'docs/SCHEMA-VALIDATION.md',
    'clients': 'docs/CLIENT-LIBRARY.md',
    'connect': 'docs/CONNECT.md',
    'connect_java': 'docs/JAVA-PLUGINS.md',
    'parquet': 'docs/S3-SINK.md',
    'mirror': 'docs/MIRRORING.md',
    'backup': 'docs/BACKUP.md',
    'console': 'docs/CONSOLE.md',
    'rest_proxy': 'docs/REST-PROXY.md',
    'streams': 'docs/STREAMS.md',
    'tiered': 'docs/TIERED-STORAGE.md',
    'balancer': 'docs/BALANCER.md',
}
PERFORMANCE = [block for block in BLOCKS if block.name not in GUIDES]
# It counts the disturbed runs of PERFORMANCE.
NOISE_PAGE = 'tests/bench/README.md'
# By path from the repository's root.
PAGES = {'docs/PERFORMANCE.md': PERFORMANCE} | {GUIDES[block.name]: [block] for block in BLOCKS if block.name in GUIDES}
