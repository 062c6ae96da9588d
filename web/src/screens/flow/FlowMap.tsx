import { useMemo } from 'react';
import { Link } from 'wouter';
import type { FlowEdge } from '../../api/types';
import { Icon } from '../../components/Icon';
import { Select } from '../../components/Inputs';
import { t } from '../../i18n';
import { formatByteRate, formatRate } from '../../lib/format';
import { setQueryParams, useQueryParam } from '../../lib/location';
import { KINDS } from './edges';
import { type Arrow, type Box, firstTopic, graphOf, reachable, topicBoxId } from './graph';
import { type ArrowShape, BOX_SIZE, labelWidth, layOut, type Point, shapeOf } from './layout';
import { useZoom } from './useZoom';

const LINE_HEIGHT = 14;
const MAX_ARROWS = 250;
const ZOOM_STEP = 1.3;
const ARROW_STYLES = ['active', 'idle', 'failing', 'upstream', 'downstream'] as const;

/** To the selected box. */
type Relation = 'selected' | 'upstream' | 'downstream' | 'unrelated';

function relationsTo(selected: Box, arrows: Arrow[]): (id: string) => Relation {
  const upstream = reachable(arrows, selected.id, 'upstream');
  const downstream = reachable(arrows, selected.id, 'downstream');
  return (id) => {
    if (id === selected.id) return 'selected';
    return downstream.has(id) ? 'downstream' : upstream.has(id) ? 'upstream' : 'unrelated';
  };
}

function ArrowLine({ arrow, path, relation }: { arrow: Arrow; path?: string; relation: Relation }) {
  const activity = arrow.bytesPerSecond ? 'active' : 'idle';
  const color = arrow.error ? 'failing' : relation === 'upstream' || relation === 'downstream' ? relation : activity;
  return (
    <path
      className={`flow-arrow ${color}`}
      data-relation={relation}
      d={path}
      strokeWidth={1.25 + Math.log10(1 + (arrow.bytesPerSecond ?? 0)) * 0.4}
      strokeDasharray={arrow.bytesPerSecond ? undefined : '5 4'}
      markerEnd={`url(#flow-${color})`}
    />
  );
}

function ArrowLabel({ arrow, center: { x, y }, relation }: { arrow: Arrow; center: Point; relation: Relation }) {
  const { bytesPerSecond, lag, error, guess } = arrow;
  const lines = [
    { kind: 'rate', text: bytesPerSecond !== null && formatByteRate(bytesPerSecond) },
    { kind: lag === '0' ? 'neutral' : 'warning', text: lag && t('lag {count}', { count: formatRate(Number(lag)) }) },
    { kind: 'critical', text: error },
    { kind: 'neutral guess', text: guess && t('guessed') },
  ].filter(({ text }) => text);
  if (lines.length === 0) return null;
  const width = labelWidth(arrow);
  const height = lines.length * LINE_HEIGHT + 7;
  return (
    <g data-relation={relation}>
      <rect x={x - width / 2} y={y - height / 2} width={width} height={height} rx={11} />
      {lines.map(({ kind, text }, index) => (
        <text key={kind} className={kind} x={x} y={y + (index - (lines.length - 1) / 2) * LINE_HEIGHT}>
          {text}
        </text>
      ))}
    </g>
  );
}

const guessText = ({ guesses }: Box) =>
  guesses.size > 0 ? t('Probably includes: {names}', { names: [...guesses].join(', ') }) : '';

interface BoxProps {
  box: Box;
  center: Point;
  relation: Relation;
  isCurrent: boolean;
  onClick: () => void;
}

function FlowBox({ box, center: { x, y }, relation, isCurrent, onClick }: BoxProps) {
  const { kind, name, details, guesses } = box;
  const caption = [t(KINDS[kind].label), ...details].join(' · ');
  return (
    <foreignObject x={x - BOX_SIZE.width / 2} y={y - BOX_SIZE.height / 2} {...BOX_SIZE}>
      <button
        type="button"
        className="flow-box"
        data-kind={kind}
        data-guess={guesses.size > 0}
        data-relation={relation}
        title={[name, caption, guessText(box)].join('\n').trim()}
        aria-current={isCurrent}
        aria-pressed={relation === 'selected'}
        onClick={onClick}
      >
        <Icon name={KINDS[kind].icon} />
        <strong>{name}</strong>
        <small>{caption}</small>
      </button>
    </foreignObject>
  );
}

function isInScope(scope: string, arrow: Arrow, selected: Box, relation: Relation): boolean {
  if (scope === 'all') return true;
  return scope === 'path' ? relation !== 'unrelated' : arrow.from === selected.id || arrow.to === selected.id;
}

const select = (selected: string) => setQueryParams({ selected }, { replace: false });

/** `edges` is not empty. The selected box and how much is shown around it are part of the URL. */
export function FlowMap({ edges, topic }: { edges: FlowEdge[]; topic?: string }) {
  const [selectedId] = useQueryParam('selected');
  const graph = graphOf(edges);
  const boxOf = (wanted: string) => graph.boxes.find(({ id }) => id === wanted);
  const selected = boxOf(selectedId) ?? boxOf(topicBoxId(topic ?? '')) ?? firstTopic(graph.boxes, graph.arrows);
  return (
    selected && (
      <>
        {selectedId && selected.id !== selectedId && (
          <p className="toolbar row muted">{t('The selected box is not on the map.')}</p>
        )}
        <SelectionMap {...graph} selected={selected} topic={topic} />
      </>
    )
  );
}

function SelectionMap({ selected, topic, ...graph }: { boxes: Box[]; arrows: Arrow[]; selected: Box; topic?: string }) {
  const [scope, setScope] = useQueryParam('scope');
  const relationOf = relationsTo(selected, graph.arrows);
  const inScope = graph.arrows.filter((arrow) => isInScope(scope, arrow, selected, relationOf(arrow.id)));
  const isNear = (arrow: Arrow) => Number(isInScope('', arrow, selected, 'selected'));
  const rank = (arrow: Arrow) => 2 * isNear(arrow) + Number(arrow.error !== null);
  const arrows =
    inScope.length > MAX_ARROWS ? inScope.toSorted((a, b) => rank(b) - rank(a)).slice(0, MAX_ARROWS) : inScope;
  const drawn = new Set(arrows.flatMap(({ from, to }) => [from, to]));
  const boxes = graph.boxes.toSorted((a, b) => a.id.localeCompare(b.id));
  const isVertical = matchMedia('(width < 700px)').matches;
  // As text, so that a refresh with new rates does not repeat the layout.
  const shapes = JSON.stringify(arrows.map(shapeOf));
  const { width, height, paths, centerOf } = useMemo(
    () => layOut(JSON.parse(shapes) as ArrowShape[], isVertical),
    [shapes, isVertical],
  );
  const subject = JSON.stringify([scope, scope !== 'all' && selected.id]);
  const { frame, scale, zoomBy, reset, pan } = useZoom(width, height, subject, centerOf(selected.id));
  const choices = boxes.filter((box) => box.kind === 'topic' || box === selected);
  return (
    <div>
      <div className="row toolbar flow-tools">
        <Select
          label={t('Selected')}
          value={selected.id}
          options={Object.fromEntries(choices.map(({ id, name }) => [id, name]))}
          onChange={select}
        />
        <Select
          label={t('Show')}
          value={scope}
          options={{ '': t('Neighbors'), path: t('Upstream and downstream'), all: t('Everything') }}
          onChange={setScope}
        />
        <Link className="name clip" href={selected.link}>
          {t('Open {name}', { name: selected.name })}
        </Link>
        <div className="row actions">
          <button type="button" aria-label={t('Zoom out')} onClick={() => zoomBy(1 / ZOOM_STEP)}>
            −
          </button>
          <button type="button" aria-label={t('Zoom in')} onClick={() => zoomBy(ZOOM_STEP)}>
            +
          </button>
          <button type="button" onClick={reset}>
            {t('Reset zoom')}
          </button>
        </div>
      </div>
      <div className="flow-map" ref={frame}>
        <svg
          viewBox={`0 0 ${width} ${height}`}
          width={width * scale}
          height={height * scale}
          role="group"
          aria-label={t('Data flow')}
          onPointerMove={pan}
        >
          {ARROW_STYLES.map((style) => (
            <marker key={style} id={`flow-${style}`} className={style} markerUnits="userSpaceOnUse" orient="auto">
              <path d="M-10 -6 3 0-10 6z" />
            </marker>
          ))}
          {arrows.map((arrow) => (
            <ArrowLine key={arrow.id} arrow={arrow} path={paths.get(arrow.id)} relation={relationOf(arrow.id)} />
          ))}
          {arrows.map((arrow) => (
            <ArrowLabel key={arrow.id} arrow={arrow} center={centerOf(arrow.id)} relation={relationOf(arrow.id)} />
          ))}
          {boxes
            .filter(({ id }) => drawn.has(id))
            .map((box) => (
              <FlowBox
                key={box.id}
                box={box}
                center={centerOf(box.id)}
                relation={relationOf(box.id)}
                isCurrent={topic !== undefined && box.id === topicBoxId(topic)}
                onClick={() => select(box.id)}
              />
            ))}
        </svg>
      </div>
      <div className="row pager muted flow-tools">
        <span className="upstream">{t('Upstream')}</span>
        <span className="downstream">{t('Downstream')}</span>
        {guessText(selected) || t('Select a box to follow its data.')}
        {inScope.length > arrows.length && (
          <span>
            {t('The map shows {shown} of {all} connections. Search, or use the table.', {
              shown: arrows.length,
              all: inScope.length,
            })}
          </span>
        )}
      </div>
    </div>
  );
}
