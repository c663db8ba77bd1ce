// DETR's set prediction loss (Carion et al., ECCV 2020). Hungarian matching assigns each object to one query, and the
// other queries learn "no object". The matching runs on the host and produces the targets of the differentiable part.

import type * as tf from '@tensorflow/tfjs-core';
import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import { notNegative, positive } from '@thaw/common/schema/fields.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import { z } from 'zod';
import type { Batch, MatchedSample } from '../../objective.ts';
import { area, type Box, intersection } from '../match-boxes.ts';
import { hungarianMatching } from './hungarian.ts';
import { type Query, queriesOf } from './queries.ts';

export const setPrediction = z
  .strictObject({
    l1: notNegative('Weight of the L1 box distance, in the loss and the matching cost.').default(5),
    giou: notNegative('Weight of the generalized IoU, in the loss and the matching cost.').default(2),
    noObject: positive('Cross-entropy weight of unmatched queries.').default(0.1),
  })
  .describe('DETR only: Hungarian matching, then cross-entropy plus L1 and GIoU box losses.');

/**
 * Writes each sample's target, [count, classes + 6]: weighted one-hot classes, the box and its weight. The losses
 * are normalized over all given samples, so that their mean is the batch loss of transformers.
 */
export function writeSetTargets(samples: readonly MatchedSample<Boxes>[], count: number, loss: Loss): void {
  const matched = samples.map(({ output, label }) => matchQueries(queriesOf(output, count), label, loss));
  const weightOf = (match: Match): number => (match === 'none' ? Number(loss.noObject) : Number(match !== 'ignored'));
  const classTotal = matched.flat().reduce((sum, match) => sum + weightOf(match), 0);
  const objects = samples.flatMap(({ label }) => label.boxes.filter(({ isIgnored }) => !isIgnored)).length;
  for (const [index, { target }] of samples.entries()) {
    const channels = target.length / count;
    for (const [query, match] of (matched[index] ?? []).entries()) {
      if (match === 'ignored') continue;
      const row = target.subarray(query * channels, (query + 1) * channels);
      row[match === 'none' ? channels - 6 : match.label] = (samples.length * weightOf(match)) / classTotal;
      if (match !== 'none') row.set([...centered(match.box), samples.length / objects], channels - 5);
    }
  }
}

type Match = { readonly label: number; readonly box: Box } | 'none' | 'ignored';

/** Returns each query's object. An unmatched query that is mostly inside a crowd or a difficult object has no loss. */
function matchQueries(queries: readonly Query[], { boxes, width, height }: Boxes, { l1, giou }: Loss): Match[] {
  const normalized = ({ label, edges: [left, top, right, bottom] }: LabeledBox) => ({
    label,
    box: [left / width, top / height, (right - left) / width, (bottom - top) / height] as const,
  });
  const objects = boxes.filter(({ isIgnored }) => !isIgnored).map(normalized);
  const ignored = boxes.filter(({ isIgnored }) => isIgnored).map(normalized);
  const costs = objects.map(({ label, box }) =>
    queries.map((query) => {
      const boxCost = Number(l1) * l1Distance(query.box, box) - Number(giou) * generalizedIou(query.box, box);
      const cost = boxCost - (query.scores[label] as number);
      // The loss reports a non-finite output.
      return Number.isFinite(cost) ? cost : 0;
    }),
  );
  const objectOf = new Map(hungarianMatching(costs).map(([object, query]) => [query, objects[object]]));
  const isIgnored = (box: Box): boolean => ignored.some((one) => intersection(box, one.box) > area(box) / 2);
  return queries.map(({ box }, query) => objectOf.get(query) ?? (isIgnored(box) ? 'ignored' : 'none'));
}

const centered = ([x, y, width, height]: Box): number[] => [x + width / 2, y + height / 2, width, height];

function l1Distance(a: Box, b: Box): number {
  const other = centered(b);
  return centered(a).reduce((sum, value, i) => sum + Math.abs(value - (other[i] as number)), 0);
}

function generalizedIou(a: Box, b: Box): number {
  const common = intersection(a, b);
  const union = area(a) + area(b) - common;
  const width = Math.max(a[0] + a[2], b[0] + b[2]) - Math.min(a[0], b[0]);
  const height = Math.max(a[1] + a[3], b[1] + b[3]) - Math.min(a[1], b[1]);
  return common / union + union / (width * height) - 1;
}

type Pair = [tf.Tensor, tf.Tensor];

/** Returns each sample's loss for the targets of writeSetTargets(). */
export function setLosses(ops: Ops, { outputs, targets }: Batch, { l1, giou }: Loss): tf.Tensor {
  const [samples = 0, count = 0, channels = 0] = outputs.shape;
  const [logits, boxes] = ops.split(outputs, [channels - 4, 4], 2) as Pair;
  const rows = ops.reshape(targets, [samples, count, channels + 1]);
  const [classes, wanted, boxWeights] = ops.split(rows, [channels - 4, 4, 1], 2) as [...Pair, tf.Tensor];
  const logLikelihood = ops.sum(ops.mul(classes, ops.logSoftmax(logits)), [1, 2]);
  const distances = ops.sum(ops.abs(ops.sub(boxes, wanted)), -1, true);
  const errors = ops.add(ops.mul(distances, Number(l1)), ops.mul(giouErrors(ops, boxes, wanted), Number(giou)));
  return ops.sub(ops.sum(ops.mul(errors, boxWeights), [1, 2]), logLikelihood);
}

/** Keeps the IoU of two empty boxes finite. */
const areaMin = 1e-12;

/** Returns 1 - GIoU for boxes given by center and size, [samples, queries, 4]. */
function giouErrors(ops: Ops, predicted: tf.Tensor, wanted: tf.Tensor): tf.Tensor {
  const areaOf = (sizes: tf.Tensor): tf.Tensor => ops.mul(...(ops.split(sizes, 2, 2) as Pair));
  const corners = (boxes: tf.Tensor) => {
    const [center, size] = ops.split(boxes, 2, 2) as Pair;
    const half = ops.mul(size, 0.5);
    return { start: ops.sub(center, half), end: ops.add(center, half), area: areaOf(size) };
  };
  const [a, b] = [corners(predicted), corners(wanted)];
  const common = areaOf(ops.relu(ops.sub(ops.minimum(a.end, b.end), ops.maximum(a.start, b.start))));
  const union = ops.add(ops.sub(ops.add(a.area, b.area), common), areaMin);
  const hull = ops.add(areaOf(ops.sub(ops.maximum(a.end, b.end), ops.minimum(a.start, b.start))), areaMin);
  return ops.sub(2, ops.add(ops.div(common, union), ops.div(union, hull)));
}
