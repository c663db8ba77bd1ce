// Two digests of everything in a job that can change the bits of a stage's result: what holds for all stages, and what
// is a stage's own. Every field counts, except those that are left out here by name, each with its reason, so that a
// new field counts until somebody has shown that it need not. The values of model and data are not in here: the digests
// of the graph, the source weights and the samples tell them.

import { type Digest, digestOfJson } from '../data/digest.ts';
import { adapterRules } from './job-digest.ts';
import type { ResolvedJob, ResolvedStage } from './resolved-job.ts';

/**
 * Version of the arithmetic. Raise it with every change that makes an old job give other bits, be it in the executor,
 * in the calls of a decoder or in an update: no stage, feature or sample that an earlier Thaw computed is used then.
 */
export const numericsVersion = 2;

/** Digest of the job without its stages. `rules`: version of the rules by which its samples are read. */
export function jobFacts(job: ResolvedJob, rules: string): Digest {
  // The name is for people. The result is made from the stages' results: `output` chooses among them and writes them.
  // How often a state is stored on the way changes nothing in the result.
  const { name: _name, stages: _stages, output: _output, snapshot: _snapshot, ...once } = job;
  // Which run is served is decided after training.
  const { repeat: _repeat, retention, ...rest } = once;
  const { model, data, train, trainers } = rest;
  // These fields say where model and weights lie; what they hold is told by digest.
  const { source: _model, weights: _weights, adapters, ...modelRules } = model;
  // These fields say where the samples lie and how their list is written; what they hold is told by digest. A reused
  // stage's bad samples are compared with the job's own limit.
  const { source: _data, format: _format, columns: _columns, encoding: _encoding, ...told } = data;
  // Test views are seen after the last stage: epochs are validated in one view.
  const { maxBadSamples: _limit, testViews: _testViews, split, ...dataRules } = told;
  // This is only the default of the stages, which have their own.
  const { microBatch: _microBatch, ...trainRules } = train;
  // These fields say how many trainers there are, what they run on and what they may keep; what they compute is told by
  // the engine class and the probe.
  const { replicas: _replicas, min: _min, max: _max, gpus: _gpus, cache: _cache, ...trainerRules } = trainers;
  return digestOfJson({
    ...rest,
    rules,
    model: { ...modelRules, ...adapterRules(adapters) },
    data: { ...dataRules, split: split.kind === 'explicit' ? { kind: split.kind } : split },
    train: trainRules,
    trainers: trainerRules,
    // The samples of the previous task are told by the digest of the data.
    ...(retention && { retention: { maxDrop: retention.maxDrop, onExceed: retention.onExceed } }),
  });
}

/**
 * Digest of what each epoch of a stage does, however many there are: a longer stage begins with the same ones. Null where the
 * number of epochs changes them too. `metric`: the one by which the stage's best epoch is chosen.
 */
export function epochFacts(stage: ResolvedStage, metric: string): Digest | null {
  const { name: _name, length, advanceOn: _end, onWorse: _undone, ...rules } = stage;
  // Other curves are stretched over the stage, and an average goes into the weights at its end.
  if (length.kind !== 'epochs' || stage.curve !== 'constant' || stage.emaDecay !== null) return null;
  return digestOfJson({ epochs: rules, metric });
}

/** Digest of a stage. `metric`: the one by which its best epoch is chosen. */
export function stageFacts(stage: ResolvedStage, metric: string): Digest {
  // The name is for people.
  const { name: _name, ...rules } = stage;
  return digestOfJson({ ...rules, metric });
}
