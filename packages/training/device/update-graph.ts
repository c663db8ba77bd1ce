// One chunk's weight update as a float32 graph, which XLA fuses into one pass over the state. The formulas are those of
// update-kernels.wat.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { GraphOps } from '@thaw/engine/device/graph-ops.ts';
import type { Node } from '@thaw/engine/tensorflow/graph.ts';
import { slotNames } from '../state/optimizers.ts';
import { isPenalized, type UpdateRule } from '../state/update-rule.ts';

/** The columns of the table that has a row of factors for each tensor. The mean gradient is sum x scale x share. */
export const factorNames = ['scale', 'share', 'l2', 'rate', 'decay'] as const;
export type Factors<T> = Readonly<Record<(typeof factorNames)[number], T>>;

/**
 * The inputs of both graphs. `totals` has the squared gradient norm, twice the penalty, and a nonFiniteMark(). `state`
 * has the slots, and the average once there is one.
 */
type Inputs = [totals: Node, table: Node, entries: Node, sum: Node, anchor: Node, value: Node, ...state: Node[]];

export interface UpdateKind {
  readonly rule: UpdateRule;
  /** Whether the gradient is a shard's floats in a local step, instead of all-reduced integers. */
  readonly isLocal: boolean;
}

/** Returns the totals with this chunk's gradient. */
export function measureGraph(ops: GraphOps, kind: UpdateKind, inputs: Node[]): Node[] {
  const [totals, table, entries] = inputs as Inputs;
  const { gradient, penalties } = gradientOf(ops, kind, inputs as Inputs);
  return [withSquares(ops, totals, { tensors: table.shape[0] as number, entries, gradient, penalties })];
}

interface Rows {
  /** The number of tensors in the layout. */
  readonly tensors: number;
  readonly entries: Node;
}

/** Adds a chunk's squared gradient and its rows' penalties to the totals, and marks NaN and infinity. */
export function withSquares(
  ops: GraphOps,
  totals: Node,
  { gradient, penalties, ...rows }: Rows & { readonly gradient: Node; readonly penalties: Node | null },
): Node {
  const squares = ops.sum(ops.mul(gradient, gradient), [1]);
  const total = (parts: Node | null): Node => (parts ? ops.sum(ops.cast(parts, 'float64')) : ops.scalar(0, 'float64'));
  const sums = ops.add(totals, ops.stack([total(squares), total(penalties), total(null)]));
  return withNonFiniteMark(ops, sums, { ...rows, isFinite: ops.op('IsFinite', [squares]) });
}

/** Takes the totals of all chunks' gradients. Returns the new totals, then the new value, slots and average. */
export function updateGraph(ops: GraphOps, kind: UpdateKind, inputs: Node[]): Node[] {
  const { add, sub, mul } = ops;
  const [totals, table, entries, , , w, ...state] = inputs as Inputs;
  const { clipNorm, emaDecay, optimizer } = kind.rule;
  const { gradient, factors } = gradientOf(ops, kind, inputs as Inputs);
  const g = clipNorm === null ? gradient : mul(gradient, clipFactor(ops, totals, clipNorm));
  const [step, ...slots] = optimizerStep(ops, kind.rule, { g, rate: factors.rate, slots: state });
  // Subtracted by itself, a decay below 2^-25 of the value would always be rounded away.
  const value = sub(w, add(step, mul(factors.decay, w)));
  // A replica's state is checked when its shard ends.
  if (kind.isLocal) return [totals, value, ...slots];
  const checked = withNonFiniteMark(ops, totals, {
    tensors: table.shape[0] as number,
    entries,
    isFinite: finiteRows(ops, [value, ...slots]),
  });
  if (emaDecay === null) return [checked, value, ...slots];
  const average = state[slotNames(optimizer).length];
  return [checked, value, ...slots, average ? add(average, mul(sub(value, average), 1 - emaDecay)) : value];
}

/** Looks up each row's factors, [rows, 1], in the columns of a table. */
export function columnsOf<Name extends string>(ops: GraphOps, names: readonly Name[], table: Node, entries: Node) {
  const columns = ops.split(ops.gather(table, entries), 1);
  return Object.fromEntries(names.map((name, index) => [name, columns[index]])) as Record<Name, Node>;
}

/** Whether each row is finite in all of the matrices. */
export function finiteRows(ops: GraphOps, matrices: readonly Node[]): Node {
  const flags = matrices.map((matrix) => ops.op('IsFinite', [matrix]));
  return ops.all(
    flags.reduce((all, flag) => ops.op('LogicalAnd', [all, flag])),
    [1],
  );
}

/** Raises the third total to the number of tensors from the first one with NaN or infinity on. It stays 0 without any. */
export function withNonFiniteMark(ops: GraphOps, totals: Node, rows: Rows & { readonly isFinite: Node }) {
  const remaining = ops.sub(ops.scalar(rows.tensors, 'float32'), ops.cast(rows.entries, 'float32'));
  const mark = ops.max(ops.select(rows.isFinite, ops.scalar(0, 'float32'), remaining));
  const [squares, penalties, before] = ops.split(totals, 0) as [Node, Node, Node];
  return ops.concat([squares, penalties, ops.maximum(before, ops.cast(mark, 'float64'))]);
}

export function clipFactor(ops: GraphOps, totals: Node, clipNorm: number): Node {
  const norm = ops.op('Sqrt', [ops.slice(totals, 0, 1)]);
  return ops.cast(ops.div(ops.scalar(clipNorm, 'float64'), ops.maximum(norm, clipNorm)), 'float32');
}

/** The mean gradient including penalties, and twice the penalty of each row. */
function gradientOf(ops: GraphOps, { rule, isLocal }: UpdateKind, [, table, entries, sum, anchor, w]: Inputs) {
  const { add, sub, mul } = ops;
  const factors = columnsOf(ops, factorNames, table, entries);
  const floats = isLocal ? sum : mul(ops.cast(ops.bitcast(sum, 'int32'), 'float32'), factors.scale);
  const mean = mul(floats, factors.share);
  if (!isPenalized(rule)) return { gradient: mean, penalties: null, factors };
  const away = sub(w, anchor);
  const [l2, l2sp] = [mul(factors.l2, w), mul(away, rule.l2sp)];
  return { gradient: add(add(mean, l2), l2sp), penalties: ops.sum(add(mul(l2, w), mul(l2sp, away)), [1]), factors };
}

interface Operands {
  readonly g: Node;
  readonly rate: Node;
  readonly slots: readonly Node[];
}

/** Returns the step to subtract from the value, then the slots in the order of slotNames(). */
function optimizerStep(ops: GraphOps, rule: UpdateRule, { g, rate, slots }: Operands): [Node, ...Node[]] {
  const { optimizer, squareFactor = 1 } = rule;
  const { add, sub, mul, div } = ops;
  const sqrt = (x: Node): Node => ops.op('Sqrt', [x]);
  const meanSquare = (before: Node, decay: number): Node =>
    add(mul(before, decay), mul(mul(g, (1 - decay) * squareFactor), g));
  const [first, second] = slots as readonly [Node, Node];
  switch (optimizer.kind) {
    case 'sgd':
      return [mul(rate, g)];
    case 'momentum': {
      const step = mul(rate, g);
      const velocity = sub(mul(first, optimizer.momentum), step);
      return [optimizer.nesterov ? sub(step, mul(velocity, optimizer.momentum)) : mul(velocity, -1), velocity];
    }
    case 'adam':
    case 'adamw': {
      const m = add(mul(first, optimizer.beta1), mul(g, 1 - optimizer.beta1));
      const v = meanSquare(second, optimizer.beta2);
      return [div(mul(rate, m), add(sqrt(v), optimizer.epsilon)), m, v];
    }
    case 'rmsprop': {
      const v = meanSquare(first, optimizer.rho);
      const step = div(mul(rate, g), sqrt(add(v, optimizer.epsilon)));
      if (optimizer.momentum === 0) return [step, v];
      const accelerated = add(step, mul(second, optimizer.momentum));
      return [accelerated, v, accelerated];
    }
    default:
      return assertNever(optimizer, 'optimizer');
  }
}
