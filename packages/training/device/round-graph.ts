// Encodes and decodes one chunk of a round's words as float32 graphs. The formulas are those of rounds/round-words.ts.

import type { GraphOps } from '@thaw/engine/device/graph-ops.ts';
import type { Node } from '@thaw/engine/tensorflow/graph.ts';
import { momentBitsMin, type WordFormat } from '../rounds/round-words.ts';
import { roundingNoise } from './device-sum.ts';
import { columnsOf, finiteRows, withNonFiniteMark } from './update-graph.ts';

/** The columns of the table that has a row for each tensor: its course, 1 / shards, and the EMA's share of the value. */
export const courseNames = [
  'kept',
  'stepSizes',
  'inverse',
  'lastStepSize',
  'signalShare',
  'share',
  'emaShare',
] as const;

export interface RoundKind {
  readonly format: WordFormat;
  /** The optimizer's slots, in the order in which they follow a value. */
  readonly slots: readonly string[];
  readonly hasAverage: boolean;
}

type ChangeInputs = [totals: Node, table: Node, keys: Node, entries: Node, starts: Node, ...states: Node[]];

/**
 * `states` has the shared value and slots, the replica's, and the sum of earlier shards' words. Returns the
 * totals, and the words with this shard's change.
 */
export function changeGraph(ops: GraphOps, { format, slots }: RoundKind, inputs: Node[]): Node[] {
  const { add, sub, mul } = ops;
  const [totals, table, keys, entries, starts, ...states] = inputs as ChangeInputs;
  const [shared, local] = [states.splice(0, 1 + slots.length), states.splice(0, 1 + slots.length)];
  const { kept, inverse } = columnsOf(ops, courseNames, table, entries);
  const noise = roundingNoise(ops, starts, keys) as [Node, Node];
  const rounded = (x: Node, unit: number, key: 0 | 1): Node => {
    const integer = ops.op('Rint', [add(mul(x, 1 / unit), noise[key])]);
    return ops.cast(ops.minimum(ops.maximum(integer, -format.levels), format.levels), 'int32');
  };
  const direction = mul(sub(mul(shared[0] as Node, kept), local[0] as Node), inverse);
  let words = rounded(direction, format.directionUnit, 0);
  if (format.secondMoment) {
    const at = 1 + slots.indexOf(format.secondMoment);
    const change = sub(momentBits(ops, local[at] as Node), momentBits(ops, shared[at] as Node));
    words = add(mul(words, 2 ** 16), rounded(ops.cast(change, 'float32'), format.momentUnit, 1));
  }
  const sum = add(words, ops.bitcast(states[0] as Node, 'int32'));
  const checked = withNonFiniteMark(ops, totals, {
    tensors: table.shape[0] as number,
    entries,
    isFinite: finiteRows(ops, local),
  });
  return [checked, ops.bitcast(sum, 'float32')];
}

type MeanInputs = [totals: Node, table: Node, entries: Node, sums: Node, value: Node, ...state: Node[]];

/** `state` has the slots, and the average once there is one. Returns the totals, then the new value, slots and average. */
export function meanGraph(ops: GraphOps, { format, slots, hasAverage }: RoundKind, inputs: Node[]): Node[] {
  const { add, sub, mul } = ops;
  const [totals, table, entries, sums, start, ...state] = inputs as MeanInputs;
  const { secondMoment, momentum } = format;
  const course = columnsOf(ops, courseNames, table, entries);
  const mean = (integers: Node, unit: number): Node => mul(ops.cast(integers, 'float32'), mul(course.share, unit));
  const words = ops.bitcast(sums, 'int32');
  const high = secondMoment ? ops.shiftRight(add(words, 2 ** 15), 16) : words;
  const meanDirection = mean(high, format.directionUnit);
  const growth = secondMoment ? add(mul(mul(meanDirection, meanDirection), course.signalShare), 1) : null;
  const direction = growth ? ops.div(meanDirection, ops.op('Sqrt', [growth])) : meanDirection;
  const value = sub(mul(start, course.kept), mul(direction, course.stepSizes));
  const updated = new Map<string, Node>();
  if (secondMoment) {
    const change = ops.cast(ops.op('Rint', [mean(sub(words, mul(high, 2 ** 16)), format.momentUnit)]), 'int32');
    const bits = add(momentBits(ops, state[slots.indexOf(secondMoment)] as Node), change);
    const moment = ops.bitcast(bits, 'float32');
    updated.set(secondMoment, growth ? mul(moment, growth) : moment);
  }
  if (momentum === 'm')
    updated.set('m', mul(direction, add(ops.op('Sqrt', [updated.get('v') as Node]), format.epsilon)));
  else if (momentum) updated.set(momentum, mul(direction, mul(course.lastStepSize, momentum === 'velocity' ? -1 : 1)));
  const average = state[slots.length];
  const averages = hasAverage ? [average ? add(average, mul(sub(value, average), course.emaShare)) : value] : [];
  return [totals, value, ...slots.map((slot) => updated.get(slot) as Node), ...averages];
}

function momentBits(ops: GraphOps, moment: Node): Node {
  return ops.maximum(ops.bitcast(moment, 'int32'), momentBitsMin);
}
