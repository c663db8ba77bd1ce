// Opens the pretrained model of a stopped run again, for its weights and its export files. The graph is the stored one.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { buildTrainableModel, type TrainableModel } from './build-model.ts';
import { openPretrained, type PretrainedOptions } from './open-pretrained.ts';

export interface StoredModel {
  readonly job: ResolvedJob;
  readonly graph: Graph;
  readonly classes: readonly string[];
}

/** The caller compares the source's digest with the run's. Throws the errors of openPretrained(). */
export async function reopenModel(
  parsed: ParsedJob,
  { job, graph, classes }: StoredModel,
  options: PretrainedOptions,
): Promise<TrainableModel> {
  const has = (kind: string): boolean => graph.layers.some((layer) => layer.kind === kind);
  const pinned = { settings: job.model.preprocessing, poolsMean: has('MeanTokens'), arePairs: has('TokenTypes') };
  const pretrained = await openPretrained({ parsed, spec: parsed.job.spec }, { ...options, pinned });
  const base = withoutAdapters(graph);
  const { baseDirectory } = options;
  return { ...(await buildTrainableModel({ parsed, job, pretrained }, { classes, baseDirectory, base })), graph };
}

/** Throws ModelInvalid unless the source has supplied every weight of the stored graph. */
export function requireWeights(model: TrainableModel): TrainableModel {
  const { graph, weights } = model;
  const absent = graph.layers
    .flatMap((layer) => layer.weights)
    .find(({ name, shape }) => weights.get(name)?.shape.join() !== shape.join());
  if (!absent) return model;
  throw new ThawError('ModelInvalid', `the pretrained model has no ${absent.name} of shape [${absent.shape}]`);
}
