import type { Graphs, Rates } from '../api/types';
import { t, type Text } from '../i18n';
import { formatByteRate, formatRate } from '../lib/format';
import { Chart } from './Chart';
import { Card } from './Page';
import { numberColumn, Table } from './Table';

export function Charts({ graphs: { times, recordsIn, bytesIn, bytesOut, lag } }: { graphs: Graphs }) {
  return (
    <div className="columns">
      {recordsIn && <Chart title={t('Records/s')} times={times} series={[[t('In'), recordsIn]]} format={formatRate} />}
      {bytesIn && bytesOut && (
        <Chart
          title={t('Throughput')}
          times={times}
          series={[
            [t('In'), bytesIn],
            [t('Out'), bytesOut],
          ]}
          format={formatByteRate}
        />
      )}
      {lag && <Chart title={t('Consumer lag')} times={times} series={[[t('Records'), lag]]} format={formatRate} />}
    </div>
  );
}

const METERS: [keyof Rates, Text][] = [
  ['recordsIn', 'Records in'],
  ['bytesIn', 'Bytes in'],
  ['bytesOut', 'Bytes out'],
  ['bytesRejected', 'Bytes rejected'],
  ['failedFetches', 'Failed fetch requests'],
  ['failedProduces', 'Failed produce requests'],
  ['schemaViolations', 'Schema violations'],
];

export function RatesCard({ rates }: { rates: Rates }) {
  const rows = METERS.flatMap(([meter, label]) => {
    const rate = rates[meter];
    return rate ? [{ label, rate, format: meter.startsWith('bytes') ? formatByteRate : formatRate }] : [];
  });
  const windows = { now: t('Now'), m1: t('1 min'), m5: t('5 min'), m15: t('15 min') };
  return (
    <Card title={t('Rates per second')}>
      <Table
        rows={rows}
        rowId={({ label }) => label}
        columns={[
          { title: t('Metric'), cell: ({ label }) => t(label) },
          ...(['now', 'm1', 'm5', 'm15'] as const).map((span) =>
            numberColumn<(typeof rows)[number]>(
              windows[span],
              ({ rate }) => rate[span],
              ({ rate, format }) => format(rate[span]),
            ),
          ),
        ]}
      />
      {!rates.bytesIn && (
        <p className="note">{t('Byte rates need metrics.url.<broker id> in the console settings.')}</p>
      )}
    </Card>
  );
}
