// Identifies what a job computes. The digest is of the resolved job without what may differ between a laptop and a
// cluster and cannot change the result (name, number and place of trainers, where sources lie and the output goes),
// with the digests of model and data.

import { type Digest, digestOfJson } from '../data/digest.ts';
import type { ResolvedJob } from './resolved-job.ts';

export function jobDigest(job: ResolvedJob, digests: { readonly model: Digest; readonly data: string }): Digest {
  return digestOfJson({ ...decisiveFields(job), digests });
}

/** The adapters that a job adds, for digests. Adapters from a file are left out: the digest of the model tells them. */
export function adapterRules(adapters: ResolvedJob['model']['adapters']): object {
  return adapters && 'rank' in adapters ? { adapters } : {};
}

/** The fields of the job that have to be the same for the same result. */
export function decisiveFields(job: ResolvedJob): Readonly<Record<string, unknown>> {
  const { apiVersion, task, model, data, train, stages, trainers, output, retention } = job;
  const { source: _model, weights: _weights, adapters, ...modelRules } = model;
  const { source: _data, format: _format, columns: _columns, encoding: _encoding, split, ...dataRules } = data;
  return {
    apiVersion,
    task,
    model: { ...modelRules, ...adapterRules(adapters) },
    data: { ...dataRules, split: split.kind === 'explicit' ? { kind: split.kind } : split },
    train,
    stages,
    threads: trainers.threads,
    engine: trainers.engine,
    // TF32, like the device, belongs to the engine class.
    ...(trainers.products === 'bfloat16' && { products: trainers.products }),
    weights: output.weights,
    metric: output.metric,
    // The field is there only where it is on, so that jobs from before it was known keep their digest.
    ...(output.calibrate !== 'none' && { calibrate: output.calibrate }),
    ...(retention && { retention: { maxDrop: retention.maxDrop, onExceed: retention.onExceed } }),
  };
}
