// Digests of the job settings that can affect a stage's weights: one for the shared settings and one per stage. Fields
// are excluded only by name and with a reason, so a new field is included by default. Model and data contents are
// covered separately, by the digests of the graph, source weights and samples.

import { type Digest, digestOfJson } from '@thaw/common/data/digest.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { withoutSources } from './job-digest.ts';
import type { ResolvedJob } from './resolved-job.ts';

/**
 * Version of the numerics. Increment it whenever a change to the executor, a decoder or an optimizer makes an existing
 * job differ bitwise. That invalidates all cached stages, features and samples.
 */
export const numericsVersion = 2;

/** Digest of the job without its stages. `rules`: the preprocessing version or the reader's cache key. */
export function jobSettingsDigest(job: ResolvedJob, rules: string): Digest {
  // The name is only for display, `output` only selects and exports trained weights, and the checkpoint interval does
  // not affect training.
  const { name: _name, stages: _stages, output: _output, snapshot: _snapshot, ...jobSettings } = job;
  // Which run is served is decided after training, and retries only delay it.
  const { repeat: _repeat, bucket: _bucket, retention: _retention, ...rest } = jobSettings;
  const { train, trainers } = rest;
  const { model, data, retention } = withoutSources(job);
  // A reused stage's bad samples are checked against the job's own limit.
  // Test views apply only after the last stage. Validation uses a single view.
  const { maxBadSamples: _limit, testViews: _testViews, ...digestedData } = data;
  // `microBatch` is only a default here; each stage's digest includes its resolved value.
  const { microBatch: _microBatch, ...trainRules } = train;
  // These fields set the trainers' number, device and cache sizes. The engine class and the determinism check cover
  // their numerics.
  const { replicas: _replicas, min: _min, max: _max, autoscaleMax: _autoscaleMax, ...eachTrainer } = trainers;
  const { gpus: _gpus, compile: _compile, cache: _cache, ...trainerRules } = eachTrainer;
  return digestOfJson({
    ...rest,
    rules,
    model,
    data: digestedData,
    train: trainRules,
    trainers: trainerRules,
    ...(retention && { retention }),
  });
}

/**
 * Digest of a stage's settings without its length and stopping rules, which lets a longer stage reuse a shorter one's
 * epochs. Null if the epochs depend on the stage's length. `metric` selects the stage's best epoch.
 */
export function epochSettingsDigest(stage: ResolvedStage, metric: string): Digest | null {
  const { name: _name, length, advanceOn: _end, onWorse: _undone, ...rules } = stage;
  // Other learning-rate schedules depend on the stage's length, and the EMA replaces the weights at its end.
  if (length.kind !== 'epochs' || stage.curve !== 'constant' || stage.emaDecay !== null) return null;
  return digestOfJson({ epochs: rules, metric });
}

/** Digest of a stage. `metric`: the one by which its best epoch is chosen. */
export function stageSettingsDigest(stage: ResolvedStage, metric: string): Digest {
  // The name is only for display.
  const { name: _name, ...rules } = stage;
  return digestOfJson({ ...rules, metric });
}
