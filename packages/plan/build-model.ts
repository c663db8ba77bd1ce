// Builds the model to train, with its initial weights: the pretrained backbone plus the job's head, dropout and
// adapters.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { withDropout } from '@thaw/graph/dropout.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { outputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { withoutStandardization } from '@thaw/graph/standardization.ts';
import { seededWeights } from '@thaw/job/chosen-model.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { type AdaptedModel, adaptedModel, withAdapterWeights } from '@thaw/models/adapted-model.ts';
import { requireFormats } from '@thaw/models/require-formats.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { startingWeights, withPretrainedHead } from '@thaw/models/sources/pretrained-head.ts';
import type { Modality } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf, objectiveOf, withTargets } from '@thaw/tasks/tasks.ts';
import { locateAdaptersField, locateHeadField, withJobLocation } from './error-locations.ts';
import type { Pretrained } from './open-pretrained.ts';

export interface TrainableModel {
  readonly graph: Graph;
  /** The source model, including its own head and earlier adapters if the job continues training them. */
  readonly source: ModelSource;
  /** The trained adapter weights of an earlier run. */
  readonly learned?: AdaptedModel['learned'];
  /** The source with those weights, and without a pretrained head. */
  readonly original: ModelSource;
  /** Values of all weights: the source's, and seeded ones of a new head and new adapters. */
  readonly weights: Weights;
}

interface BuildInputs {
  readonly parsed: ParsedJob;
  readonly job: ResolvedJob;
  readonly pretrained: Pretrained;
}

interface BuildOptions {
  readonly classes: readonly string[];
  /** Base folder for a relative `file:` source of adapters. */
  readonly baseDirectory: string;
  /** The model with its head and without adapters, if it is known. */
  readonly base?: Graph;
}

/** Builds the model. Throws HeadMismatch, JobInvalid or an adapter loading error, with the location in the job file. */
export async function buildTrainableModel(
  inputs: BuildInputs,
  { classes, baseDirectory, base }: BuildOptions,
): Promise<TrainableModel> {
  const { parsed, job, pretrained } = inputs;
  const { source, cut } = pretrained;
  const { head, adapters } = job.model;
  const baseGraph = base ?? (await withHead(inputs));
  const adapted =
    adapters &&
    (await withJobLocation(
      parsed,
      () => adaptedModel(baseGraph, adapters, { source, baseDirectory }),
      locateAdaptersField,
    ));
  const graph = adapted?.graph ?? baseGraph;
  const learned = adapted?.learned;
  const withHeadWeights = withPretrainedHead(source, {
    labels: objectiveOf(job.task).labels,
    classes,
    hasOwnLayers: head.length > 1 || cut !== source.defaultCut,
  });
  const initial = learned ? withAdapterWeights(withHeadWeights, learned) : withHeadWeights;
  return {
    graph,
    source: initial,
    original: learned ? withAdapterWeights(source, learned) : source,
    ...(learned && { learned }),
    weights: startingWeights(graph, initial, seededWeights({ job, graph })),
  };
}

/** The backbone with the job's head and dropout. */
async function withHead({ parsed, job, pretrained: { source, cut } }: BuildInputs): Promise<Graph> {
  const modality = modalityOf(job.task);
  const { grid, predictions } = objectiveOf(job.task);
  const { head, preprocessing, dropout = {} } = job.model;
  const inputShape = modality.inputShape(preprocessing);
  const headed = await withJobLocation(
    parsed,
    () => replaceHead(source.graph, { cut, head, inputShape }),
    locateHeadField,
  );
  if (!grid && !predictions.isGenerative)
    await withJobLocation(parsed, () => requirePooledOutput(headed, modality), locateHeadField);
  const graph = withDropout(withTargets(headed, job.task), dropout);
  const { tokenizer, transformersConfig } = source;
  const model = { graph: withoutStandardization(graph), task: job.task, preprocessing, tokenizer, transformersConfig };
  await withJobLocation(parsed, () => requireFormats(model, job.output.formats));
  return graph;
}

/** Rejects a model with an output per token, such as a language model. */
function requirePooledOutput(model: Graph, { noun }: Modality): void {
  const [positions, ...others] = outputShapeOf(model);
  if (others.length === 0) return;
  const found = `found a model with an output at each of ${positions} positions`;
  const expected = `expected one output per ${noun}, as from BERT, DistilBERT or RoBERTa`;
  throw new ThawError('HeadMismatch', `${found}; ${expected}`);
}
