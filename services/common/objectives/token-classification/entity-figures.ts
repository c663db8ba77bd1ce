// Entity-level precision, recall and F1 for NER. As in seqeval and conlleval, a prediction is correct only if its type
// and span match exactly.

import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { denseOf, sparseProblem } from '../../evaluation/sparse-counts.ts';
import { keptProblem, noCounts } from '../../evaluation/totals.ts';
import type { Metrics } from '../../results/figures.ts';
import type { TestDetails } from '../../results/report.ts';
import { none } from '../../text/number-text.ts';
import { type Mask, unlabelled } from '../label.ts';
import type { Asked, Counting, Expected, Outputs, TestedSamples } from '../objective.ts';
import { type Entity, entitiesIn, typeName } from './tags.ts';

/** The three consecutive counts stored for each entity type. */
const kinds = ['labelled', 'predicted', 'correct'] as const;

export function entityCounting({ outputs: classes, isTest }: Asked): Counting<Mask> {
  return {
    add(part, { sample, label: { classes: tags }, outputs }) {
      const places = [...tags.keys()].filter((place) => tags[place] !== unlabelled);
      const truth = places.map((place) => tags[place] as number);
      const answer = places.map((place) => likeliest(outputs.subarray(place * classes, (place + 1) * classes)));
      const right = truth.filter((tag, i) => tag === answer[i]).length;
      part.count('words', 0, right);
      part.count('words', 1, truth.length - right);
      const [labelled, found] = [entitiesIn(truth), entitiesIn(answer)];
      const known = new Set(labelled.map(keyOf));
      const hits = found.filter((entity) => known.has(keyOf(entity)));
      for (const [kind, entities] of [labelled, found, hits].entries()) {
        for (const { type } of entities) part.count('entities', type * kinds.length + kind);
      }
      const wrong = labelled.length + found.length - 2 * hits.length;
      if (isTest && wrong > 0) part.keep('mistakes', { sample, rank: wrong, about: {} });
    },
    counts: () => ({}),
  };
}

function keyOf({ type, start, end }: Entity): string {
  return `${type} ${start} ${end}`;
}

function likeliest(probabilities: Float32Array): number {
  return probabilities.reduce((best, one, i) => (one > (probabilities[best] as number) ? i : best), 0);
}

export function entityProblem({ parts }: Evaluated__Output, { outputs, samples }: Expected): string | null {
  for (const { part, count, sums, counts, kept } of parts) {
    const problem =
      (count > 0 && !('loss' in sums) ? 'has no sum of loss' : null) ??
      sparseProblem(counts.entities ?? noCounts, ((outputs - 1) / 2) * kinds.length) ??
      sparseProblem(counts.words ?? noCounts, 2) ??
      keptProblem(kept.mistakes?.samples ?? [], samples);
    if (problem) return `reported part ${part}, which ${problem}`;
  }
  return null;
}

interface Figures {
  readonly precision: number;
  readonly recall: number;
  readonly f1: number;
  readonly labelled: number;
}

function figuresOf(labelled: number, found: number, right: number): Figures {
  const f1 = labelled + found === 0 ? Number.NaN : (2 * right) / (labelled + found);
  return { precision: right / found, recall: right / labelled, f1, labelled };
}

/** Returns the metrics per entity type, and their micro average. */
function allFigures({ counts }: Pick<EvaluationSums, 'counts'>, outputs: number): readonly [Figures[], Figures] {
  const types = (outputs - 1) / 2;
  const dense = denseOf(counts.entities ?? noCounts, types * kinds.length);
  const at = (type: number, kind: number): number => dense[type * kinds.length + kind] as number;
  const each = Array.from({ length: types }, (_, type) => figuresOf(at(type, 0), at(type, 1), at(type, 2)));
  const sum = (kind: number): number => each.reduce((all, _, type) => all + at(type, kind), 0);
  return [each, figuresOf(sum(0), sum(1), sum(2))];
}

export function entityMetrics(sums: EvaluationSums, { outputs }: Outputs): Metrics {
  const [, { f1 }] = allFigures(sums, outputs);
  const [right = 0, wrong = 0] = denseOf(sums.counts.words ?? noCounts, 2);
  return {
    loss: sums.count === 0 ? 0 : (sums.sums.loss ?? 0) / 2 ** 24 / sums.count,
    entityF1: Number.isNaN(f1) ? 0 : f1,
    tokenAccuracy: right + wrong === 0 ? 0 : right / (right + wrong),
    count: sums.count,
  };
}

export function entityDetails(sums: EvaluationSums, { names, ids, outputs }: TestedSamples): TestDetails {
  const [each] = allFigures(sums, outputs);
  const text = (value: number): string | number => (Number.isNaN(value) ? none : Number(value.toFixed(3)));
  return {
    worstMistakes: (sums.kept.mistakes?.samples ?? []).map(({ sample, rank }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      prediction: `${rank} ${rank === 1 ? 'entity' : 'entities'} missed or falsely detected`,
    })),
    tables: [
      {
        title: 'Metrics per entity type (exact span match)',
        columns: ['class', 'entities', 'precision', 'recall', 'F1'],
        rows: each.map(({ labelled, precision, recall, f1 }, type) => [
          typeName(names[1 + 2 * type] ?? ''),
          labelled,
          text(precision),
          text(recall),
          text(f1),
        ]),
      },
    ],
  };
}
