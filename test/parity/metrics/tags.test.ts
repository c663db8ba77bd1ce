// Multi-label metrics match scikit-learn on random predictions, however the evaluation is sharded. Its values are
// recorded; UPDATE_GOLDEN=1 installs it and records again.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { tagSet } from '@thaw/common/labels/label.ts';
import { type OutputSpec, unscaled } from '@thaw/graph/output-spec.ts';
import { type EvaluationSums, sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { newTally } from '@thaw/tasks/evaluation/totals.ts';
import { f1Of, labelMetrics } from '@thaw/tasks/objectives/multi-label/evaluation.ts';
import { multiLabel } from '@thaw/tasks/objectives/multi-label/multi-label.ts';
import { type DrawnTags, drawnTags } from './random-predictions.ts';
import { recorded } from './recorded.ts';

interface Golden {
  readonly averagePrecision: number;
  readonly microF1: number;
  readonly macroF1: number;
  /** The best F1 that any threshold gives each label; null where no sample has it. */
  readonly bestF1: readonly (number | null)[];
}

const { evaluation } = multiLabel;
// Every other dataset has few distinct probabilities, to produce ties.
const drawn = Array.from({ length: 300 }, (_, set) => drawnTags(set, set % 2 ? 6 : 2 ** 22));
const golden = await recorded<readonly Golden[]>('tags', drawn, ['numpy==2.4.6', 'scikit-learn==1.9.0']);

/** Sums the partial results of `members` trainers with interleaved samples, in reverse order. */
function sumsOf({ samples }: DrawnTags, network: OutputSpec, members: number): EvaluationSums {
  const evaluated = Array.from({ length: members }, (_, member) => {
    const counting = evaluation.accumulator({ ...network, temperatures: [], isTest: false, samples: samples.length });
    const [part, own] = [newTally(), samples.map((one, sample) => ({ ...one, sample }))];
    const mine = own.filter(({ sample }) => sample % members === member);
    part.add('loss', 0);
    for (const { sample, tags, probabilities } of mine)
      counting.add(part, { sample, label: tagSet(tags), loss: 0, outputs: Float32Array.from(probabilities) });
    const parts = [{ part: member, count: mine.length, badSamples: 0, ...part.totals() }];
    const found = { parts, counts: counting.counts() };
    assert.equal(evaluation.problem(found, { ...network, temperatures: [], samples: samples.length }), null);
    return found;
  });
  return sumEvaluated(evaluated.reverse());
}

it('mean average precision and F1 match scikit-learn, for one trainer and for three', () => {
  assert.equal(golden.length, drawn.length);
  for (const [set, one] of drawn.entries()) {
    const network = { outputs: one.thresholds.length, scale: unscaled, thresholds: one.thresholds };
    const sums = sumsOf(one, network, 1);
    assert.deepEqual(sumsOf(one, network, 3), sums);
    const found = evaluation.metrics(sums, network);
    for (const name of ['averagePrecision', 'microF1', 'macroF1'] as const) {
      const expected = golden[set]?.[name] ?? Number.NaN;
      assert.ok(
        Math.abs((found[name] as number) - expected) < 1e-12,
        `set ${set}: ${name} ${found[name]}; ${expected}`,
      );
    }
  }
});

it("a label's tuned threshold achieves the best possible F1, given enough positive and negative samples", () => {
  let compared = 0;
  for (const [set, one] of drawn.entries()) {
    const network = { outputs: one.thresholds.length, scale: unscaled };
    for (const [label, figures] of labelMetrics(sumsOf(one, network, 1), network).entries()) {
      if (Math.min(figures.support, one.samples.length - figures.support) < 5) continue;
      const best = golden[set]?.bestF1[label] ?? Number.NaN;
      assert.ok(Math.abs(f1Of(figures) - best) < 1e-12, `set ${set}, label ${label}: ${f1Of(figures)}; ${best}`);
      compared += 1;
    }
  }
  assert.ok(compared > 200, `${compared} compared`);
});
