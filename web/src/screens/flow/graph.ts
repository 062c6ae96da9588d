// The map as a graph of applications and topics.
import type { FlowEdge } from '../../api/types';
import { href } from '../../lib/location';
import { clientName, type KINDS, roleHref, roleId } from './edges';

export interface Box {
  id: string;
  kind: keyof typeof KINDS;
  name: string;
  /** Its principal and host, where they tell it from others of its name. */
  details: string[];
  link: string;
  /** The clients that are only probably a part of it. */
  guesses: Set<string>;
}

/** The sum of an application's edges to one topic. */
export interface Arrow extends Pick<FlowEdge, 'bytesPerSecond' | 'lag' | 'error' | 'guess'> {
  id: string;
  from: string;
  to: string;
}

export const topicBoxId = (topic: string) => `topic ${topic}`;

function addTo(sum: Arrow, { bytesPerSecond, lag, error, guess }: FlowEdge) {
  if (bytesPerSecond !== null) sum.bytesPerSecond = (sum.bytesPerSecond ?? 0) + bytesPerSecond;
  if (lag !== null) sum.lag = String(BigInt(sum.lag ?? 0) + BigInt(lag));
  sum.error ??= error;
  sum.guess &&= guess;
}

export function graphOf(edges: FlowEdge[]) {
  const boxes = new Map<string, Box>();
  const arrows = new Map<string, Arrow>();
  const boxFor = (box: Omit<Box, 'guesses'>) => {
    const known = boxes.get(box.id) ?? { ...box, guesses: new Set<string>() };
    boxes.set(box.id, known);
    return known;
  };
  for (const edge of edges) {
    const { kind, name, principal, address } = edge.application;
    const details = [address, principal].filter((text) => text !== '' && text !== 'User:ANONYMOUS');
    const application = boxFor({
      id: roleId(edge.application),
      kind,
      name: clientName(name),
      details,
      link: roleHref(edge.application),
    });
    const topic = boxFor({
      id: topicBoxId(edge.topic),
      kind: 'topic',
      name: edge.topic,
      details: [],
      link: href(['topics', edge.topic, 'flow']),
    });
    if (edge.guess) application.guesses.add(`${clientName(edge.name)} ${edge.address}`.trim());
    if (edge.kind !== kind) application.kind = 'service';
    const [from, to] = edge.use === 'read' ? [topic.id, application.id] : [application.id, topic.id];
    const id = JSON.stringify([from, to]);
    const arrow = arrows.get(id) ?? { id, from, to, bytesPerSecond: null, lag: null, error: null, guess: true };
    addTo(arrow, edge);
    arrows.set(id, arrow);
  }
  return { boxes: [...boxes.values()], arrows: [...arrows.values()].toSorted((a, b) => a.id.localeCompare(b.id)) };
}

/** The topic that a map opens on: one with an error, or else the one with the most arrows. Rates do not move it. */
export function firstTopic(boxes: Box[], arrows: Arrow[]): Box | undefined {
  const weights = new Map<string, number>();
  for (const { from, to, error } of arrows) {
    for (const id of [from, to]) weights.set(id, (weights.get(id) ?? 0) + (error ? arrows.length : 1));
  }
  const weight = ({ id }: Box) => weights.get(id) ?? 0;
  const topics = boxes.filter(({ kind }) => kind === 'topic');
  return topics.toSorted((a, b) => weight(b) - weight(a) || a.id.localeCompare(b.id))[0];
}

/** The ids of the boxes and arrows that data reaches from `start`, or through which it reaches `start`. */
export function reachable(arrows: Arrow[], start: string, direction: 'upstream' | 'downstream'): Set<string> {
  const [near, far] = direction === 'downstream' ? (['from', 'to'] as const) : (['to', 'from'] as const);
  const found = new Set([start]);
  for (const id of found) {
    for (const arrow of arrows) if (arrow[near] === id) found.add(arrow.id).add(arrow[far]);
  }
  return found;
}
