// Positions of the map's boxes and arrows. They do not depend on rates, so the map stays still when it refreshes.
import dagre, { type EdgeLabel, type GraphLabel, type NodeLabel } from '@dagrejs/dagre';
import type { Arrow } from './graph';

export interface Point {
  x: number;
  y: number;
}

export const BOX_SIZE = { width: 220, height: 52 };
const LABEL_HEIGHT = 44;
const ERROR_CHARACTER_WIDTH = 7.5;

export const labelWidth = ({ error }: Arrow) => Math.max(76, (error?.length ?? 0) * ERROR_CHARACTER_WIDTH + 16);

/** All that the layout depends on. */
export const shapeOf = (arrow: Arrow) => ({ id: arrow.id, from: arrow.from, to: arrow.to, width: labelWidth(arrow) });
export type ArrowShape = ReturnType<typeof shapeOf>;

/**
 * Each point is the center of a place that is reserved in a column of boxes or labels. The path crosses each column
 * straight and bends only between columns, so it runs over no box and no other label.
 */
function pathThrough(points: Point[], columnWidths: Map<number, number>, isVertical: boolean): string {
  const direction = Math.sign((points.at(-1)?.x ?? 0) - (points[0]?.x ?? 0));
  const side = ({ x }: Point, sign: number) => x + (sign * direction * (columnWidths.get(x) ?? 0)) / 2;
  const at = (x: number, y: number) => (isVertical ? `${y} ${x}` : `${x} ${y}`);
  return points
    .map((point, index) => {
      const before = points[index - 1];
      if (!before) return `M${at(side(point, 1), point.y)}`;
      const middle = (side(before, 1) + side(point, -1)) / 2;
      const curve = [at(middle, before.y), at(middle, point.y), at(side(point, -1), point.y)];
      return `L${at(side(before, 1), before.y)}C${curve.join(' ')}`;
    })
    .join('');
}

/** Data flows to the right. A vertical map is computed in the same way, with its axes exchanged. */
export function layOut(arrows: ArrowShape[], isVertical: boolean) {
  const turned = (width: number, height: number) => (isVertical ? { width: height, height: width } : { width, height });
  const box = turned(BOX_SIZE.width, BOX_SIZE.height);
  const graph = new dagre.graphlib.Graph<GraphLabel, NodeLabel, EdgeLabel>();
  graph.setGraph({ rankdir: 'LR', ranksep: isVertical ? 48 : 88, nodesep: 20, edgesep: 14, marginx: 16, marginy: 32 });
  for (const { from, to, width } of arrows) {
    for (const id of [from, to]) graph.setNode(id, { ...box });
    graph.setEdge(from, to, { ...turned(width, LABEL_HEIGHT), labelpos: 'c' });
  }
  dagre.layout(graph);

  const nodeAt = (id: string) => graph.node(id) as Point;
  const centers = new Map<string, Point>(graph.nodes().map((id) => [id, nodeAt(id)]));
  const placed = arrows.map((arrow) => ({
    ...arrow,
    ...(graph.edge(arrow.from, arrow.to) as Point & { width: number; points: Point[] }),
  }));
  const columnWidths = new Map([...centers.values()].map(({ x }) => [x, box.width]));
  for (const { x, width } of placed) columnWidths.set(x, Math.max(width, columnWidths.get(x) ?? 0));
  const paths = new Map<string, string>();
  for (const { id, from, to, points, x, y } of placed) {
    centers.set(id, { x, y });
    paths.set(id, pathThrough([nodeAt(from), ...points.slice(1, -1), nodeAt(to)], columnWidths, isVertical));
  }
  const centerOf = (id: string): Point => {
    const { x = 0, y = 0 } = centers.get(id) ?? {};
    return isVertical ? { x: y, y: x } : { x, y };
  };
  const { width = 0, height = 0 } = graph.graph();
  return { ...turned(width, height), paths, centerOf };
}
