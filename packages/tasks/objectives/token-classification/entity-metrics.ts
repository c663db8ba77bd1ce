// Entity-level precision, recall and F1 for NER. As in seqeval and conlleval, a prediction is correct only if its type
// and span match exactly.

import { ignoreIndex, type Mask } from '@thaw/common/labels/label.ts';
import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { type EvaluationSums, problemInParts } from '../../evaluation/evaluation-sums.ts';
import type { Metrics } from '../../evaluation/measurements.ts';
import { denseOf, sparseProblem } from '../../evaluation/sparse-counts.ts';
import { metricCell, type TestDetails } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import type { Accumulator, EvaluationRequest, Expected, TestedSamples } from '../objective.ts';
import { type Entity, entitiesIn, typeName } from './bio-tags.ts';
import { decodeTags } from './decode-tags.ts';

/** The three consecutive counts stored for each entity type. */
const kinds = ['labelled', 'predicted', 'correct'] as const;

export function entityAccumulator({ outputs: classes, grid, isTest }: EvaluationRequest): Accumulator<Mask> {
  return {
    add(part, { sample, label: { classes: tags }, outputs }) {
      const positions = [...tags.keys()].filter((position) => tags[position] !== ignoreIndex);
      const truth = positions.map((position) => tags[position] as number);
      const rows = positions.map((position) => outputs.subarray(position * classes, (position + 1) * classes));
      const prediction = decodeTags(rows, grid?.decoding);
      const correct = truth.filter((tag, i) => tag === prediction[i]).length;
      part.count('words', 0, correct);
      part.count('words', 1, truth.length - correct);
      const [labeled, predicted] = [entitiesIn(truth), entitiesIn(prediction)];
      const known = new Set(labeled.map(keyOf));
      const hits = predicted.filter((entity) => known.has(keyOf(entity)));
      for (const [kind, entities] of [labeled, predicted, hits].entries()) {
        for (const { type } of entities) part.count('entities', type * kinds.length + kind);
      }
      const wrong = labeled.length + predicted.length - 2 * hits.length;
      if (isTest && wrong > 0) part.keep('mistakes', { sample, rank: wrong, about: {} });
    },
    counts: () => ({}),
  };
}

function keyOf({ type, start, end }: Entity): string {
  return `${type} ${start} ${end}`;
}

export function entityProblem(evaluated: Evaluated__Output, { outputs, samples }: Expected): string | null {
  return problemInParts(
    evaluated,
    samples,
    ({ counts }) =>
      sparseProblem(counts.entities ?? noCounts, ((outputs - 1) / 2) * kinds.length) ??
      sparseProblem(counts.words ?? noCounts, 2),
  );
}

interface EntityScores {
  readonly precision: number;
  readonly recall: number;
  readonly f1: number;
  readonly labeled: number;
}

function scoresOf(labeled: number, predicted: number, correct: number): EntityScores {
  const f1 = labeled + predicted === 0 ? Number.NaN : (2 * correct) / (labeled + predicted);
  return { precision: correct / predicted, recall: correct / labeled, f1, labeled };
}

/** Returns the metrics per entity type, and their micro average. */
function allScores(
  { counts }: Pick<EvaluationSums, 'counts'>,
  outputs: number,
): readonly [EntityScores[], EntityScores] {
  const types = (outputs - 1) / 2;
  const dense = denseOf(counts.entities ?? noCounts, types * kinds.length);
  const at = (type: number, kind: number): number => dense[type * kinds.length + kind] as number;
  const each = Array.from({ length: types }, (_, type) => scoresOf(at(type, 0), at(type, 1), at(type, 2)));
  const sum = (kind: number): number => each.reduce((all, _, type) => all + at(type, kind), 0);
  return [each, scoresOf(sum(0), sum(1), sum(2))];
}

export function entityMetrics(sums: EvaluationSums, { outputs }: OutputSpec): Metrics {
  const [, { f1 }] = allScores(sums, outputs);
  const [correct = 0, wrong = 0] = denseOf(sums.counts.words ?? noCounts, 2);
  return {
    loss: sums.count === 0 ? 0 : (sums.sums.loss ?? 0) / 2 ** 24 / sums.count,
    entityF1: Number.isNaN(f1) ? 0 : f1,
    tokenAccuracy: correct + wrong === 0 ? 0 : correct / (correct + wrong),
    count: sums.count,
  };
}

export function entityDetails(sums: EvaluationSums, { names, ids, outputs }: TestedSamples): TestDetails {
  const [each] = allScores(sums, outputs);
  return {
    worstMistakes: (sums.kept.mistakes?.samples ?? []).map(({ sample, rank }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      prediction: `${rank} ${rank === 1 ? 'entity' : 'entities'} missed or falsely detected`,
    })),
    tables: [
      {
        title: 'Metrics per entity type (exact span match)',
        columns: ['class', 'entities', 'precision', 'recall', 'F1'],
        rows: each.map(({ labeled, precision, recall, f1 }, type) => [
          typeName(names[1 + 2 * type] ?? ''),
          labeled,
          metricCell(precision),
          metricCell(recall),
          metricCell(f1),
        ]),
      },
    ],
  };
}
