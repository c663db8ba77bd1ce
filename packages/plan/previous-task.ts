// Prepares the evaluation of the previous task: the source model with its original classifier, and samples labeled with
// its classes. They become an extra split that is never trained on.

import { createHash } from 'node:crypto';
import path from 'node:path';
import { contentDigits, type SampleColumns } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { indexByName } from '@thaw/common/text/same-name.ts';
import { digestFiles, type FileDigestColumn } from '@thaw/datasets/digests/digest-files.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import { listSamplesAt } from '@thaw/datasets/list-samples.ts';
import { type IndexOptions, locate } from '@thaw/datasets/locate-source.ts';
import { type ListedSample, timeRangesOf } from '@thaw/datasets/sample-list.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { previousTaskClasses, previousTaskGraph } from '@thaw/graph/previous-task.ts';
import type { RetentionPlan } from '@thaw/job/job-plan.ts';
import type { ResolvedJob, ResolvedRetention } from '@thaw/job/resolved-job.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';

export interface PreviousClassifier {
  readonly graph: Graph;
  /** All weights of the model, including the backbone's. */
  readonly weights: Weights;
  readonly plan: RetentionPlan;
}

export interface PreviousTask extends PreviousClassifier {
  /** The samples of the previous task, with absolute paths. */
  readonly columns: SampleColumns;
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
}

const field = 'spec.retention.source';
const namedMax = 5;

/** Opens the previous task; null for a job without retention. Throws SourceNotFound, DataInvalid or NotSupported. */
export async function openPreviousTask(
  { task, model, data, retention }: ResolvedJob,
  source: ModelSource,
  options: IndexOptions,
): Promise<PreviousTask | null> {
  if (!retention) return null;
  if (source.isInflated) {
    const found = 'found an image model, whose classifier does not accept clips';
    throw new ThawError('NotSupported', `spec.retention: ${found}; expected a video model`);
  }
  const modality = modalityOf(task);
  const graph = previousTaskGraph(source.graph, modality.inputShape(model.preprocessing));
  const classifier = previousClassifier(graph, source, retention);
  const names = classNames(source, previousTaskClasses(graph));
  const location = await locate(retention.source, field, options);
  const { samples, warnings } = await listSamplesAt(location, field, { encoding: data.encoding, of: modality });
  requireNoSplitColumn(samples, location);
  const listed = samples.toSorted((a, b) => compareNames(a.id, b.id));
  requireKnownLabels(new Set(listed.map(({ label }) => label)), names);
  const files = await digestFiles(
    listed.map(({ file }) => file),
    { ...options, source: location, now: systemClock.wall() },
  );
  const columns = columnsOf(listed, files, names);
  return { ...classifier, columns, warnings };
}

/** `graph` is the source model with its classifier, and without adapters. */
export function previousClassifier(
  graph: Graph,
  source: ModelSource,
  { source: _, ...rule }: ResolvedRetention,
): PreviousClassifier {
  return { graph, weights: weightsOf(graph, source.weights), plan: { classes: previousTaskClasses(graph), ...rule } };
}

/** Adds the previous task's samples as an extra split, and updates the digest. */
export function withPreviousTask(
  data: IndexedDataset,
  { columns, warnings: previousTaskWarnings }: PreviousTask,
): IndexedDataset {
  const { ids, labels, contents, timeRanges } = columns;
  const digestInputs = [data.manifest.digest, 'retention', ids, labels, contents];
  const text = JSON.stringify(timeRanges ? [...digestInputs, timeRanges] : digestInputs);
  const digest = `sha256:${createHash('sha256').update(text).digest('hex')}`;
  const manifest = { ...data.manifest, digest, sets: { ...data.manifest.sets, retention: columns } };
  return { ...data, manifest, warnings: [...data.warnings, ...previousTaskWarnings] };
}

/** The classifier's class names. Models trained by Thaw store them; other models' classes are named by index. */
function classNames({ labels }: ModelSource, classes: number): readonly string[] {
  if (!labels) return Array.from({ length: classes }, (_, index) => String(index));
  if (labels.length === classes) return labels;
  throw new ThawError(
    'ModelInvalid',
    `spec.model.source: found ${labels.length} labels for an output of ${classes} classes; expected one for each`,
  );
}

function weightsOf(graph: Graph, source: Weights): Weights {
  const names = graph.layers.flatMap(({ weights }) => weights.map(({ name }) => name));
  const missing = names.find((name) => !source.has(name));
  if (missing === undefined) return new Map(names.map((name) => [name, source.get(name) as Tensor]));
  const found = `found no values for ${missing} in the source`;
  throw new ThawError('NotSupported', `spec.retention: ${found}; expected a source with its classifier`);
}

/** Rejects a split column, which would be ignored. */
function requireNoSplitColumn(samples: readonly ListedSample[], location: string): void {
  if (samples.every(({ set }) => set === undefined)) return;
  throw new ThawError(
    'DataInvalid',
    `${field}: ${location}: found a column "split"; expected none, because every sample is evaluated`,
  );
}

function columnsOf(listed: readonly ListedSample[], files: FileDigestColumn, names: readonly string[]): SampleColumns {
  const labelOf = indexByName(names);
  return {
    ids: listed.map(({ id }) => id),
    paths: listed.map(({ file }) => path.resolve(file)),
    labels: listed.map(({ label }) => labelOf(label)),
    byteLengths: Array.from(files, ({ bytes }) => bytes),
    contents: Array.from(files, ({ sha256 }) => sha256.slice(0, contentDigits)),
    ...timeRangesOf(listed),
  };
}

function requireKnownLabels(found: ReadonlySet<string>, names: readonly string[]): void {
  const labelOf = indexByName(names);
  const unknown = [...found].filter((label) => labelOf(label) < 0).sort(compareNames);
  if (unknown.length === 0) return;
  throw new ThawError(
    'DataInvalid',
    `${field}: found the labels ${listText(unknown, namedMax)}; expected classes of the source's classifier: ${listText(names, namedMax)}`,
  );
}
