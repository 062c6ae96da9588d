import dagre, { type EdgeLabel, type GraphLabel, type NodeLabel } from '@dagrejs/dagre';
import { useMemo } from 'react';
import { Link } from 'wouter';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { Subtopology } from '../../api/types';
import { Card } from '../../components/Page';
import { Empty, Loaded } from '../../components/States';
import { t } from '../../i18n';
import { href } from '../../lib/location';

interface Vertex {
  kind: 'topic' | 'store' | 'processor';
  name: string;
}
type Edge = [from: Vertex, to: Vertex];

const CHARACTER_WIDTH = 7.3;
const topic = (name: string): Vertex => ({ kind: 'topic', name });
const processor = (name: string): Vertex => ({ kind: 'processor', name });

/** An application that has not described its processors appears as one box for each sub-topology. */
function edgesOf(part: Subtopology): Edge[] {
  if (part.nodes.length === 0) {
    const box = processor(`Sub-topology ${part.id}`);
    return [
      ...[...part.sourceTopics, ...part.repartitionSourceTopics].map((name): Edge => [topic(name), box]),
      ...[...part.repartitionSinkTopics, ...part.changelogTopics].map((name): Edge => [box, topic(name)]),
    ];
  }
  return part.nodes.flatMap(({ name, sourceTopics, sinkTopic, stores, successors }) => {
    const targets: Vertex[] = [
      ...successors.map(processor),
      ...stores.map((name): Vertex => ({ kind: 'store', name })),
      ...(sinkTopic === null ? [] : [topic(sinkTopic)]),
    ];
    return [
      ...sourceTopics.map((source): Edge => [topic(source), processor(name)]),
      ...targets.map((target): Edge => [processor(name), target]),
    ];
  });
}

function layOut(edges: Edge[]) {
  const graph = new dagre.graphlib.Graph<GraphLabel, Vertex & NodeLabel, EdgeLabel>().setGraph({
    ranksep: 28,
    nodesep: 24,
    marginx: 2,
    marginy: 2,
  });
  const add = (vertex: Vertex) => {
    const id = `${vertex.kind} ${vertex.name}`;
    graph.setNode(id, { ...vertex, width: vertex.name.length * CHARACTER_WIDTH + 24, height: 30 });
    return id;
  };
  for (const [from, to] of edges) graph.setEdge(add(from), add(to), {});
  dagre.layout(graph);
  return graph;
}

function Graph({ subtopologies }: { subtopologies: Subtopology[] }) {
  const graph = useMemo(() => layOut(subtopologies.flatMap(edgesOf)), [subtopologies]);
  return (
    <svg width={graph.graph().width} height={graph.graph().height} role="group" aria-label={t('Topology')}>
      <marker id="arrow" markerWidth={8} markerHeight={8} refX={8} refY={4} orient="auto">
        <path d="M0 0 8 4 0 8z" />
      </marker>
      {graph.edges().map((edge, index) => (
        <polyline
          key={index}
          points={graph
            .edge(edge)
            .points?.map(({ x, y }) => `${x},${y}`)
            .join(' ')}
          markerEnd="url(#arrow)"
        />
      ))}
      {graph.nodes().map((id) => {
        const { kind, name, x = 0, y = 0, width, height } = graph.node(id);
        const label = (
          <text x={x} y={y}>
            {name}
          </text>
        );
        return (
          <g key={id} className={kind}>
            <rect
              x={x - width / 2}
              y={y - height / 2}
              width={width}
              height={height}
              rx={kind === 'processor' ? 15 : 4}
            />
            {kind === 'topic' ? <Link href={href(['topics', name])}>{label}</Link> : label}
          </g>
        );
      })}
    </svg>
  );
}

export function Topology({ group }: { group: string }) {
  return (
    <Loaded query={useApi(['topology', group], () => api.GET('/groups/{group}/topology', at({ group })))}>
      {({ subtopologies }) => (
        <Card>
          {subtopologies.length > 0 ? (
            <div className="topology">
              <Graph subtopologies={subtopologies} />
            </div>
          ) : (
            <Empty title={t('No topology yet')}>{t('It appears when the application has joined the group.')}</Empty>
          )}
        </Card>
      )}
    </Loaded>
  );
}
