// The job of a resumed run: the stored one, with the edits of its job file (ADR 47). An edit changes where the job runs,
// corrects a setting, or is refused. A field that was not edited keeps its stored value, whatever its default is today.

import { isDeepStrictEqual } from 'node:util';
import { badSampleLimitOf } from '@thaw/common/data/bad-sample-limit.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shownSource } from '@thaw/common/errors/without-secrets.ts';
import { correctedStages, type EditedRun } from './corrected-stages.ts';
import { correctableText, optimizerKind, withoutCorrections } from './corrections.ts';
import { type Difference, differences } from './differences.ts';
import { decisiveFields } from './job-digest.ts';
import type { ParsedJob } from './parse.ts';
import { valueAt } from './problems.ts';
import { type Overrides, resolveOperation, resolveSplit } from './resolve.ts';
import { modelSources } from './resolve-model.ts';
import type { ResolvedJob } from './resolved-job.ts';
import type { JobSpec } from './schema/job.ts';
import { optimizerSchema } from './schema/train.ts';

/** These settings are part of the engine class instead of the job digest. */
export const engineFields = ['gpus', 'products', 'compile'] as const;

/** Whether an edit needs the job that a new run of the file would have. */
export function needsResolution({ before, now }: EditedRun): boolean {
  const settings = (spec: JobSpec) => [
    uncorrectable(spec),
    spec.train,
    spec.output.formats,
    engineFields.map((field) => spec.trainers[field]),
  ];
  return !isDeepStrictEqual(settings(before), settings(now));
}

/**
 * `fresh` is the job that a new run of the file would have on the run's dataset, if needsResolution(). Throws
 * OutputConflict for an edit that is no correction.
 */
export function resumedJob(run: EditedRun, parsed: ParsedJob, fresh: ResolvedJob | null, overrides: Overrides = {}) {
  const { stored, before, now } = run;
  requireCorrectable(run, fresh);
  const sourceOf = (read: (spec: JobSpec) => unknown): ResolvedJob =>
    fresh && !isDeepStrictEqual(read(before), read(now)) ? fresh : stored;
  const { bucket: _bucket, repeat: _repeat, ...kept } = withSources(stored, now);
  const hasTensorflow = stored.trainers.engine !== 'wasm';
  const { output, trainers, ...operation } = resolveOperation(parsed, { hasTensorflow }, overrides);
  // Compilation is the default for long jobs, so a correction of the epochs could change the engine.
  const { products, compile } = sourceOf((spec) => engineFields.map((field) => spec.trainers[field])).trainers;
  const { modelUri: _modelUri, ...storedOutput } = stored.output;
  const isLimitEdited = before.data.maxBadSamples !== now.data.maxBadSamples;
  return {
    ...kept,
    ...operation,
    name: parsed.job.metadata.name,
    data: { ...kept.data, ...(isLimitEdited && { badSampleFloor: undefined, ...badSampleLimitOf(now.data) }) },
    train: {
      ...stored.train,
      gradientClip: sourceOf((spec) => spec.train.gradientClip).train.gradientClip,
      onNonFinite: sourceOf((spec) => spec.train.onNonFinite).train.onNonFinite,
    },
    stages: fresh ? correctedStages(fresh.stages, run) : stored.stages,
    trainers: {
      ...trainers,
      engine: stored.trainers.engine,
      ...(products && { products }),
      ...(compile && { compile }),
    },
    output: { ...storedOutput, ...output, formats: sourceOf((spec) => spec.output.formats).output.formats },
  } satisfies ResolvedJob;
}

/** The model and the samples may have moved. Their digests show whether they are the same. */
function withSources(stored: ResolvedJob, { model, data, retention, repeat }: JobSpec): ResolvedJob {
  const adapterSource = model.adapters?.source;
  return {
    ...stored,
    model: {
      ...stored.model,
      ...modelSources(model),
      ...(adapterSource !== undefined && { adapters: { source: adapterSource } }),
    },
    data: {
      ...stored.data,
      source: shownSource(data.source),
      ...(stored.data.split.kind === 'explicit' && { split: resolveSplit(data.split, repeat) }),
    },
    ...(stored.retention && retention && { retention: { ...stored.retention, source: retention.source } }),
  };
}

/** Accepts an edit that only spells out what the run has, or removes a field that has its default. */
function requireCorrectable({ stored, before, now }: EditedRun, fresh: ResolvedJob | null): void {
  const resolved = fresh && withoutCorrections(fresh, stored);
  if (resolved && differences(decisiveFields(stored), decisiveFields(resolved)).length === 0) return;
  // A GPU can run the micro-batches of a CPU job, whereas its own may not fit in a CPU trainer's memory.
  const moved =
    now.trainers.gpus > 0 ? { ...before, trainers: { ...before.trainers, gpus: now.trainers.gpus } } : before;
  for (const edit of differences(uncorrectable(moved), uncorrectable(now))) {
    const [was, is] = [stored, resolved].map((job) => valueAt(job, edit.path.split('.')));
    const isSame = was !== undefined && differences(was, is).length === 0;
    if (!isSame) throw jobChanged({ path: edit.path, before: edit.before ?? was, now: edit.now ?? is });
  }
}

export function jobChanged({ path, before, now }: Difference): ThawError {
  const [expected, found] = [before, now].map((value) => JSON.stringify(value) ?? 'unset');
  return runChanged(`the job has changed: found ${path} ${found}; expected ${expected}`);
}

export function runChanged(finding: string): ThawError {
  const remedy = `a run can be resumed only with other ${correctableText}. Undo the change, or start a new run`;
  return new ThawError('OutputConflict', `${finding}; ${remedy}`);
}

/** The fields of a job file that affect the weights and cannot be corrected, apart from those that select the samples. */
function uncorrectable({ task, model, data, train, trainers, output, retention, repeat }: JobSpec): object {
  const { optimizer, schedule, gradientClip: _clip, onNonFinite: _onNonFinite, ...training } = train;
  const { source: _source, weights: _weights, adapters, ...architecture } = model;
  const kind = optimizerKind(train);
  const stages = schedule?.stages?.map(
    ({ learningRate: _rate, warmup: _warmup, epochs: _epochs, steps: _steps, advanceOn, ...stage }) => ({
      ...stage,
      advanceOn: advanceOn && { ...advanceOn, patience: undefined },
    }),
  );
  return {
    task,
    model: { ...architecture, input: model.input ?? {}, adapters: adapters?.source ? 'loaded' : adapters },
    data: {
      split: typeof data.split.train === 'string' ? 'explicit' : data.split,
      shards: data.shards,
      views: data.views,
      augment: data.augment,
      testViews: data.testViews,
    },
    train: {
      ...training,
      optimizer: optimizerSchema.parse({ [kind]: { ...optimizer?.[kind], learningRate: 1 } }),
      schedule: { ...schedule, epochs: undefined, stages },
    },
    trainers: {
      threads: trainers.threads,
      engine: trainers.engine,
      gpus: Math.min(trainers.gpus, 1),
      products: trainers.products === 'bfloat16' ? trainers.products : undefined,
    },
    output: { weights: output.weights, metric: output.metric, calibrate: output.calibrate },
    retention: retention && { ...retention, source: undefined },
    repeat: repeat && true,
  };
}
