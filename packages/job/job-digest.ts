// Identifies a job's computation. The digest covers the resolved job and the model and data digests. It excludes fields
// that cannot affect the weights: the name, the number and placement of trainers, and source and output paths.

import { type Digest, digestOfJson } from '@thaw/common/data/digest.ts';
import type { ResolvedJob, ResolvedSplit } from './resolved-job.ts';

export function jobDigest(job: ResolvedJob, digests: { readonly model: Digest; readonly data: string }): Digest {
  return digestOfJson({ ...decisiveFields(job), digests });
}

/** The job fields that affect the trained model. */
export function decisiveFields(job: ResolvedJob): Readonly<Record<string, unknown>> {
  const { apiVersion, task, train, stages, trainers, output } = job;
  const { model, data, retention } = withoutSources(job);
  return {
    apiVersion,
    task,
    model,
    data,
    train,
    stages,
    threads: trainers.threads,
    engine: trainers.engine,
    // TF32 and compilation, like the device, belong to the engine class.
    ...(trainers.products === 'bfloat16' && { products: trainers.products }),
    weights: output.weights,
    metric: output.metric,
    // Included only if enabled, so that the digests of jobs without it stay stable.
    ...(output.calibrate !== 'none' && { calibrate: output.calibrate }),
    ...(retention && { retention }),
  };
}

/** Omits the fields that only locate the model and samples or describe their format. The contents have digests. */
export function withoutSources({ model, data, retention }: ResolvedJob) {
  const { source: _model, weights: _weights, adapters, ...modelRules } = model;
  const { source: _data, format: _format, columns: _columns, encoding: _encoding, ...dataSettings } = data;
  const { ignore: _ignore, badSampleFloor: _floor, split, ...digestedData } = dataSettings;
  return {
    // Adapters loaded from a file are already covered by the model digest.
    model: { ...modelRules, ...(adapters && 'rank' in adapters && { adapters }) },
    data: { ...digestedData, split: split.kind === 'explicit' ? withoutFolders(split) : split },
    // The data digest covers the previous task's samples.
    retention: retention && { maxDrop: retention.maxDrop, onExceed: retention.onExceed },
  };
}

function withoutFolders({ train: _train, validation: _validation, test: _test, ...settings }: ResolvedSplit) {
  return settings;
}
