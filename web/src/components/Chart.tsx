import { useEffect, useRef, useState } from 'react';
import uPlot from 'uplot';
import { t } from '../i18n';
import { formatByteRate } from '../lib/format';
import { preferences } from '../lib/preferences';
import { formatTime } from '../lib/time';

const HEIGHT = 150;
// A canvas cannot use CSS variables; these suit both themes.
const COLORS = ['#4f7df3', '#14a38b'];
const POWERS_OF_TWO = Array.from({ length: 60 }, (_, power) => 2 ** power);
// No step is below a second, or labels would repeat.
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400].map((s) => s * 1000);
const AXIS = { stroke: '#7d8796', font: '11px system-ui, sans-serif', ticks: { show: false } };

interface ChartProps {
  title: string;
  times: number[];
  /** A null is a missing sample, and leaves a gap. */
  series: [label: string, values: (number | null)[]][];
  /** Must keep its identity between renders. */
  format: (value: number | null | undefined) => string;
}

function plotOptions(count: number, format: ChartProps['format'], timeZone: string): Omit<uPlot.Options, 'width'> {
  const clock = (plot: uPlot, ticks: number[], _axis: number, _space: number, step: number) =>
    ticks.map((ms) => formatTime(Math.round(ms)).slice(11, step < 60_000 ? 19 : 16));
  const steps = format === formatByteRate && { incrs: POWERS_OF_TWO };
  return {
    height: HEIGHT,
    ms: 1,
    tzDate: (ms) => uPlot.tzDate(new Date(ms), timeZone),
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(max * 1.15, 1)] } },
    axes: [
      { ...AXIS, grid: { show: false }, size: 26, space: 80, incrs: TIME_STEPS, values: clock },
      {
        ...AXIS,
        grid: { stroke: '#7d879626', width: 1 },
        size: 72,
        ...steps,
        values: (_plot, ticks) => ticks.map(format),
      },
    ],
    series: [
      {},
      ...COLORS.slice(0, count).map((stroke) => ({ stroke, fill: `${stroke}1c`, width: 1.5, points: { show: false } })),
    ],
  };
}

export function Chart({ title, times, series, format }: ChartProps) {
  const { timeZone } = preferences.useValue();
  const container = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  const [hovered, setHovered] = useState<number | null>();
  const hasData = times.length > 1;

  useEffect(() => {
    const element = container.current;
    if (!element || !hasData) return;
    const hooks = { setCursor: [({ cursor }: uPlot) => setHovered(cursor.idx)] };
    const options = { ...plotOptions(series.length, format, timeZone), width: element.clientWidth, hooks };
    const created = new uPlot(options, undefined, element);
    const observer = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    setPlot(created);
    return () => {
      observer.disconnect();
      created.destroy();
      setPlot(undefined);
    };
  }, [hasData, series.length, format, timeZone]);
  useEffect(() => plot?.setData([times, ...series.map(([, values]) => values)]), [plot, times, series]);

  return (
    <figure className="card chart">
      <figcaption className="row">
        <h2>{title}</h2>
        {hovered != null && <span className="muted">{formatTime(times[hovered]).slice(11, 19)}</span>}
        <span className="row actions">
          {series.map(([label, values], index) => (
            <span key={label} className="legend" style={{ borderColor: COLORS[index] }}>
              {label} <strong>{format(values.at(hovered ?? -1))}</strong>
            </span>
          ))}
        </span>
      </figcaption>
      <div ref={container} className="plot" role="img" aria-label={title}>
        {!hasData && <p className="muted">{t('The graph appears after two samples.')}</p>}
      </div>
    </figure>
  );
}
