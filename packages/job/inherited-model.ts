// Gives a recurring job's run the architecture of the served model, whatever the defaults would choose today. Two models
// can be compared only if their trained tensors are interchangeable.

import { type Difference, differences } from './differences.ts';
import type { ParsedJob } from './parse.ts';
import type { ResolvedJob, ResolvedModel } from './resolved-job.ts';

/** Returns a setting that prevents a job from testing the served model. New adapters do not, as they start at zero. */
export function architectureChange(served: ResolvedJob, job: ResolvedJob): Difference | undefined {
  const [before, now] = [served, job].map(({ task, model: { source: _source, weights: _weights, ...model } }) => {
    // A standardization without stored statistics is the identity, and initializers do not matter after training.
    const head = model.head
      .filter(({ kind }) => kind !== 'rescaling' && kind !== 'standardization')
      .map((layer) => ({ ...layer, deviation: undefined }));
    const preprocessing = { ...model.preprocessing, hasBuckets: undefined };
    return { task, model: { ...model, head, preprocessing, adapters: served.model.adapters && model.adapters } };
  });
  return differences(before, now)[0];
}

/** Completes a job file, so that the rules choose stages that suit the architecture. */
export function withArchitecture(parsed: ParsedJob, { head, adapters }: ResolvedModel): ParsedJob {
  const { spec } = parsed.job;
  const isProbe = head.some(({ kind }) => kind === 'standardization');
  const model = {
    ...spec.model,
    ...(!isProbe && { head: spec.model.head ?? [] }),
    ...(adapters && 'rank' in adapters && { adapters: { ...adapters, layers: [...adapters.layers] } }),
  };
  return { ...parsed, job: { ...parsed.job, spec: { ...spec, model } } };
}

/** A regression model keeps the scale of its own training labels. */
export function inheritedModel(resolved: ResolvedModel, served: ResolvedModel): ResolvedModel {
  const scale = resolved.head.find(({ kind }) => kind === 'rescaling');
  const { adapters = resolved.adapters } = served;
  const head = served.head.map((layer) => (layer.kind === 'rescaling' && scale) || layer);
  return { ...served, head, preprocessing: resolved.preprocessing, ...(adapters && { adapters }) };
}
