// Resolves a job's model: its head, adapters, dropout and loss.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';
import { chosenRates } from '@thaw/graph/dropout.ts';
import type { HeadLayer } from '@thaw/graph/head.ts';
import { orderedStepsMax } from '@thaw/graph/head-search/clip-pooling.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { StoredFeatures } from '@thaw/graph/stored-features.ts';
import type { Objective } from '@thaw/tasks/objectives/objective.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { hasFourthDefaults } from './defaults-version.ts';
import type { JobFacts, StageFacts } from './job-facts.ts';
import { isLinearProbe, probeLayers, probeLearningRate } from './linear-probe.ts';
import type { ParsedJob } from './parse.ts';
import type { ResolvedModel } from './resolved-job.ts';
import type { JobSpec } from './schema/job.ts';

export function resolveModel(parsed: ParsedJob, facts: JobFacts, stepsPerEpoch: number): ResolvedModel {
  const { model, train, task } = parsed.job.spec;
  const objective = objectiveOf(task);
  const mayUseViterbi = hasFourthDefaults(parsed.job.spec);
  const output = objective.output(facts.labels, resolveLoss(train, objective), { mayUseViterbi });
  const sourceFacts = model.cut === undefined ? facts : undefined;
  const isProbe = probeWidthOf(parsed.job.spec, facts) !== undefined;
  const usualHead = isProbe ? undefined : sourceFacts?.usualHead;
  return {
    source: model.source,
    ...(model.weights && { weights: model.weights.source ?? null }),
    preprocessing: facts.samples.settings,
    cut: model.cut ?? facts.defaultCut,
    head: facts.search
      ? [...searchedLayers(parsed.job.spec, facts, stepsPerEpoch), ...probeLayers(output)]
      : [
          ...featureReductionLayers(model.features ?? sourceFacts?.usualFeatures),
          ...(model.head ?? usualHead ?? objective.grid?.head(false) ?? defaultHead(facts.features)).map(headLayer),
          ...(isProbe ? probeLayers(output) : output),
        ],
    ...(facts.search && { search: facts.search }),
    ...(model.adapters && { adapters: resolveAdapters(model.adapters, facts) }),
    ...resolveDropout(parsed, facts),
  };
}

/**
 * The layers before the linear probe of a job with a head search. A large dataset also gets the architecture's attentive
 * pooling, and trains at its learning rate. The probe's features are then scaled to keep their own rate.
 */
function searchedLayers(spec: JobSpec, facts: JobFacts, stepsPerEpoch: number): HeadLayer[] {
  const { usualFeatures = { grid: 1, timeSteps: orderedStepsMax, precision: 'float32' }, usualRate = 1e-3 } = facts;
  const heads = probeWidthOf(spec, facts) === undefined ? facts.usualHead?.[0]?.attentivePooling?.heads : undefined;
  const probeScale = Number((probeLearningRate(facts.features.at(-1) ?? 1, stepsPerEpoch) / usualRate).toPrecision(2));
  return [
    { kind: 'storedFeatures', ...(spec.model.features ?? usualFeatures) },
    { kind: 'clipPooling', pooling: 'mean', ...(heads && { attention: { heads, probeScale } }) },
  ];
}

/** The number of features, if the head is a linear probe. */
export function probeWidthOf(spec: JobSpec, { features = [], labels, ...facts }: StageFacts): number | undefined {
  const isProbe = isLinearProbe(spec, { ...facts, features, trainSamples: labels?.values.length ?? 0 });
  return isProbe ? features.at(-1) : undefined;
}

/** Returns the feature reduction layer. Unreduced features need none, as in a job without `features`. */
function featureReductionLayers(features: StoredFeatures | undefined): HeadLayer[] {
  const isUnreduced = !features || (features.grid === undefined && features.precision === 'float32');
  return isUnreduced ? [] : [{ kind: 'storedFeatures', ...features }];
}

/** Omits rates of 0, so that all jobs without dropout resolve the same. */
function resolveDropout(parsed: ParsedJob, { dropout: modelRates }: JobFacts): Pick<ResolvedModel, 'dropout'> {
  const choice = parsed.job.spec.model.dropout;
  if (!choice) return {};
  if (!modelRates && choice.rate !== undefined) {
    const location = parsed.where(['spec', 'model', 'dropout', 'rate']);
    const expected = 'expected a transformer, or a dropout layer in spec.model.head';
    throw new ThawError(
      'JobInvalid',
      `${location}: found ${choice.rate}, but the backbone has no configurable dropout; ${expected}`,
    );
  }
  const rates = Object.entries(chosenRates(modelRates ?? {}, choice)).filter(([, rate]) => rate > 0);
  return rates.length === 0 ? {} : { dropout: Object.fromEntries(rates) };
}

function resolveAdapters(
  { source, rank = 8, alpha, layers }: NonNullable<JobSpec['model']['adapters']>,
  { adaptedLayers }: JobFacts,
): NonNullable<ResolvedModel['adapters']> {
  if (source !== undefined) return { source };
  return { rank, alpha: alpha ?? 2 * rank, layers: layers ?? adaptedLayers };
}

export function resolveLoss({ loss = {} }: JobSpec['train'], { losses }: Objective): Loss {
  const [kind = Object.keys(losses)[0] as string] = Object.keys(loss);
  return { kind, ...(losses[kind]?.parse(loss[kind] ?? {}) as Omit<Loss, 'kind'>) };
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
