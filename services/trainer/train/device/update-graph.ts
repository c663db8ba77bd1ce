// One chunk's weight update as a TensorFlow graph. It has the float64 operations of update-kernels.wat in the same
// order, so every element gets the same bits. Only the sums for the gradient norm and the penalty have another order.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { Optimizer } from '@thaw/common/schedule/resolved-stage.ts';
import type { GraphOps } from '../../engine/device/graph-ops.ts';
import type { Node } from '../../engine/tensorflow/graph.ts';
import { slotNames } from '../state/optimizers.ts';
import { isPenalized, type UpdateRule } from '../state/update-rule.ts';

/** The columns of the table that has a row of factors for each tensor. */
export const factorNames = ['scale', 'weight', 'l2', 'clip', 'rate', 'decay'] as const;
export type Factors<T> = Readonly<Record<(typeof factorNames)[number], T>>;

/**
 * The inputs of both graphs. `totals` accumulates over the chunks: the squared gradient norm, twice the penalty, and the
 * number of non-finite vectors. `state` has the value, the slots, and the average once there is one.
 */
type Inputs = [totals: Node, table: Node, entries: Node, sums: Node, anchor: Node, value: Node, ...state: Node[]];

/** Returns the new totals. Clipping needs them before the update. */
export function measureGraph(ops: GraphOps, rule: UpdateRule, inputs: Node[]): Node[] {
  return [gradientOf(ops, rule, inputs as Inputs).totalsWith(ops.scalar(0, 'float64'))];
}

/** Returns the new totals, then the new value, slots and average. */
export function updateGraph(ops: GraphOps, rule: UpdateRule, inputs: Node[]): Node[] {
  const { add, sub, mul } = ops;
  const wide = (x: Node): Node => ops.cast(x, 'float64');
  const narrow = (x: Node): Node => ops.cast(x, 'float32');
  const { gradient, w, state, factors, totalsWith } = gradientOf(ops, rule, inputs as Inputs);
  const g = rule.clipNorm === null ? gradient : mul(gradient, factors.clip);
  const [stepped, ...slots] = optimizerStep(ops, rule.optimizer, { w, g, rate: factors.rate, slots: state.map(wide) });
  const value = narrow(sub(stepped, mul(factors.decay, w)));
  const updated = [value, ...slots.map(narrow)];
  const areFinite = updated.map((vector) => wide(ops.all(ops.op('IsFinite', [vector]))));
  const totals = totalsWith(areFinite.reduce((count, flag) => sub(count, flag), ops.scalar(updated.length, 'float64')));
  const { emaDecay } = rule;
  if (emaDecay === null) return [totals, ...updated];
  const average = state[slotNames(rule.optimizer).length];
  return [
    totals,
    ...updated,
    average ? narrow(add(mul(wide(average), emaDecay), mul(wide(value), 1 - emaDecay))) : value,
  ];
}

/** The mean gradient, including penalties. */
function gradientOf(ops: GraphOps, rule: UpdateRule, [totals, table, entries, sums, anchor, value, ...state]: Inputs) {
  const { add, sub, mul, div, cast } = ops;
  const columns = ops.split(ops.gather(table, entries), 1);
  const factors = Object.fromEntries(factorNames.map((name, index) => [name, columns[index]])) as Factors<Node>;
  const w = cast(value, 'float64');
  const mean = div(mul(cast(ops.bitcast(sums, 'int32'), 'float64'), factors.scale), factors.weight);
  let gradient = cast(cast(mean, 'float32'), 'float64');
  let penalty = ops.scalar(0, 'float64');
  if (isPenalized(rule)) {
    const away = sub(w, cast(anchor, 'float64'));
    const [l2, l2sp] = [mul(factors.l2, w), mul(away, rule.l2sp)];
    gradient = add(add(gradient, l2), l2sp);
    penalty = ops.sum(add(mul(l2, w), mul(l2sp, away)));
  }
  const squares = ops.sum(mul(gradient, gradient));
  const totalsWith = (nonFinite: Node): Node => add(totals, ops.stack([squares, penalty, nonFinite]));
  return { gradient, w, state, factors, totalsWith };
}

interface Operands {
  readonly w: Node;
  readonly g: Node;
  readonly rate: Node;
  readonly slots: readonly Node[];
}

/** Returns the value before weight decay, then the slots in the order of slotNames(). */
function optimizerStep(ops: GraphOps, optimizer: Optimizer, { w, g, rate, slots }: Operands): [Node, ...Node[]] {
  const { add, sub, mul, div } = ops;
  const sqrt = (x: Node): Node => ops.op('Sqrt', [x]);
  const meanSquare = (before: Node, decay: number): Node => add(mul(before, decay), mul(mul(g, 1 - decay), g));
  const [first, second] = slots as readonly [Node, Node];
  switch (optimizer.kind) {
    case 'sgd':
      return [sub(w, mul(rate, g))];
    case 'momentum': {
      const step = mul(rate, g);
      const velocity = sub(mul(first, optimizer.momentum), step);
      return [add(w, optimizer.nesterov ? sub(mul(velocity, optimizer.momentum), step) : velocity), velocity];
    }
    case 'adam':
    case 'adamw': {
      const m = add(mul(first, optimizer.beta1), mul(g, 1 - optimizer.beta1));
      const v = meanSquare(second, optimizer.beta2);
      return [sub(w, div(mul(rate, m), add(sqrt(v), optimizer.epsilon))), m, v];
    }
    case 'rmsprop': {
      const v = meanSquare(first, optimizer.rho);
      const step = div(mul(rate, g), sqrt(add(v, optimizer.epsilon)));
      if (optimizer.momentum === 0) return [sub(w, step), v];
      const accelerated = add(step, mul(second, optimizer.momentum));
      return [sub(w, accelerated), v, accelerated];
    }
    default:
      return assertNever(optimizer, 'optimizer');
  }
}
