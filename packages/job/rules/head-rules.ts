// The layers between the backbone and the task's output.

import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';
import type { HeadLayer } from '@thaw/graph/head.ts';
import { orderedStepsMax } from '@thaw/graph/head-search/clip-pooling.ts';
import type { StoredFeatures } from '@thaw/graph/stored-features.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { JobFacts } from '../job-facts.ts';
import { probeLayers, probeLearningRate } from './linear-probe.ts';
import type { Rule } from './rule.ts';
import type { ScheduleFacts } from './stage-draft.ts';

export interface Head {
  readonly head: readonly HeadLayer[];
}

interface HeadFacts extends JobFacts, Pick<ScheduleFacts, 'spec' | 'trace' | 'probeWidth' | 'stepsPerEpoch'> {
  /** The task's output layers. */
  readonly output: readonly HeadLayer[];
}

export const headRules: readonly Rule<Head, HeadFacts>[] = [
  {
    name: 'task-head',
    when: 'always',
    sets: "`model.head`, or the architecture's or the task's head, before the output layer",
    why: 'The features must be pooled or decoded for the task.',
    apply: (_, facts) => ({ head: [...hiddenLayers(facts, facts.usualHead), ...facts.output] }),
  },
  {
    name: 'linear-probe',
    when: '`head-first` applies to classification, regression or NER without SGD; for V-JEPA 2, below 2,000 training clips',
    sets: 'one linear layer on standardized features',
    why: 'A larger head overfits frozen features.',
    apply: (draft, facts) =>
      facts.probeWidth === undefined ? draft : { head: [...hiddenLayers(facts), ...probeLayers(facts.output)] },
  },
  {
    name: 'searched-head',
    when: '`head-search` applies, or the job sets `model.pooling`',
    sets: "the chosen pooling and a linear probe; from 2,000 training clips on, also V-JEPA 2's attentive pooling",
    why: 'Attention needs more data than a probe.',
    apply: (draft, facts) =>
      facts.search || facts.spec.model.pooling
        ? { head: [...searchedLayers(facts), ...probeLayers(facts.output)] }
        : draft,
  },
];

function hiddenLayers(
  { spec: { model, task }, usualFeatures, features, hasOwnCut }: HeadFacts,
  usualHead?: readonly HeadChoice[],
): HeadLayer[] {
  const usual = hasOwnCut ? {} : { head: usualHead, features: usualFeatures };
  const layers = model.head ?? usual.head ?? objectiveOf(task).grid?.head(false) ?? defaultHead(features);
  return [...featureReductionLayers(model.features ?? usual.features), ...layers.map(headLayer)];
}

/** With attentive pooling, the head trains at the architecture's rate, and the probe's features are scaled to keep their own. */
function searchedLayers({ spec, stepsPerEpoch, probeWidth, ...facts }: HeadFacts): HeadLayer[] {
  const { usualFeatures = { grid: 1, timeSteps: orderedStepsMax, precision: 'float32' }, usualRate = 1e-3 } = facts;
  const heads = probeWidth === undefined ? facts.usualHead?.[0]?.attentivePooling?.heads : undefined;
  const probeScale = Number((probeLearningRate(facts.features.at(-1) ?? 1, stepsPerEpoch) / usualRate).toPrecision(2));
  return [
    { kind: 'storedFeatures', ...(spec.model.features ?? usualFeatures) },
    { kind: 'clipPooling', pooling: spec.model.pooling ?? 'mean', ...(heads && { attention: { heads, probeScale } }) },
  ];
}

/** Returns the feature reduction layer. Unreduced features need none, as in a job without `features`. */
function featureReductionLayers(features: StoredFeatures | undefined): HeadLayer[] {
  const isUnreduced = !features || (features.grid === undefined && features.precision === 'float32');
  return isUnreduced ? [] : [{ kind: 'storedFeatures', ...features }];
}

/** The default head for this feature shape. Feature maps have height, width and channels, and for clips also time. */
function defaultHead(features: readonly number[]): HeadChoice[] {
  return features.length >= 3 ? [{ globalAveragePooling: {} }] : [];
}

function headLayer(choice: HeadChoice): HeadLayer {
  if (choice.dense) return { kind: 'dense', ...choice.dense };
  if (choice.convolution) return { kind: 'convolution', ...choice.convolution };
  if (choice.featurePyramid) return { kind: 'featurePyramid', ...choice.featurePyramid };
  if (choice.dropout) return { kind: 'dropout', ...choice.dropout };
  if (choice.batchNormalization) return { kind: 'batchNormalization', ...choice.batchNormalization };
  if (choice.activation) return { kind: 'activation', activation: choice.activation.function };
  if (choice.attentivePooling) return { kind: 'attentivePooling', ...choice.attentivePooling };
  if (choice.flatten) return { kind: 'flatten' };
  return choice.globalMaxPooling ? { kind: 'globalMaxPooling' } : { kind: 'globalAveragePooling' };
}
