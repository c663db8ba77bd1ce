// Loads the served model of a recurring job so that a later run can test it. Both have the same frozen layers, so only
// the trained tensors are loaded and the test needs no extra feature pass.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { floatsOf, readFloatTensors, readSafetensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { modelOutput, outputLayer } from '@thaw/graph/model-output.ts';
import type { OutputScale } from '@thaw/graph/output-spec.ts';
import { architectureChange } from '@thaw/job/inherited-model.ts';
import type { ServedRun } from '@thaw/job/job-plan.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import type { ResolvedModel } from '@thaw/job/resolved-job.ts';
import { jobOfRun } from '@thaw/job/run-names.ts';
import type { PrepareOptions } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { finalWeights, trainedTensors } from '@thaw/results/output-folder/final-weights.ts';
import { readSavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { readJsonFile } from '@thaw/results/read-json-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { storedThresholdsSchema } from '@thaw/tasks/objectives/multi-label/stored-thresholds.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';
import { requireLinkPath, servedRun } from './served-link.ts';

/** Saves the trained tensors of the selected `state`, which later runs need to test this model. */
export async function saveTrainedTensors(out: string, state: Uint8Array): Promise<void> {
  const { tensors, metadata } = readSafetensors(state, 'the chosen state');
  // The `of` metadata also gives these bytes a digest that differs from every state that a run stores and later
  // deletes.
  const { kind = '', version = '' } = metadata;
  const bytes = writeSafetensors(trainedTensors(tensors), { kind, version, of: 'served' });
  await writeFileAtomic(resultFiles(out).trained, bytes, 'saving the trained tensors');
}

/** Adds the served model to a run of a recurring job. Other jobs stay as they are. */
export async function withServed(prepared: PreparedJob, out: string): Promise<PreparedJob> {
  const { repeat, output } = prepared.job;
  const link = jobOfRun(out);
  if (!repeat || link === null || prepared.plan.lacksSamples) return prepared;
  await requireLinkPath(link);
  const rules = { serve: repeat.serve, metric: output.metric };
  const run = await servedRun(link);
  if (run === null) return { ...prepared, plan: { ...prepared.plan, repeat: rules } };
  const withRun = (served: Omit<ServedRun, 'run'>) => ({
    ...prepared.plan,
    repeat: { ...rules, served: { run, ...served } },
  });
  try {
    const { state, ...served } = await openServed(path.join(path.dirname(out), run), prepared);
    return { ...prepared, servedState: state, plan: withRun(served) };
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code === 'Internal') throw thrown;
    return { ...prepared, plan: withRun({ unlike: thrown.message }) };
  }
}

/** Returns the served model's architecture if only the defaults have given the job another one. */
export async function architectureToInherit(
  { out, ...text }: Pick<PrepareOptions, 'jobText' | 'fileName' | 'set'> & { readonly out: string },
  { job, manifest }: PreparedJob,
): Promise<ResolvedModel | null> {
  const link = jobOfRun(out);
  if (!job.repeat || link === null || (await servedRun(link)) === null) return null;
  // withServed() reports a run that cannot be read.
  const served = await readServed(link).catch(() => null);
  if (!served || !isDeepStrictEqual(served.classes, [...manifest.classes])) return null;
  const [before, now] = [served.savedJob, text].map(({ jobText, fileName, set }) => {
    const { task, model, train } = parseJobFile(jobText, fileName, set).job.spec;
    return [task, model, train.schedule?.preset];
  });
  const { resolved } = served.savedJob;
  return isDeepStrictEqual(before, now) && architectureChange(resolved, job) ? resolved.model : null;
}

async function readServed(folder: string) {
  const savedJob = await readSavedJob(folder);
  return { savedJob, classes: await readJsonFile(resultFiles(folder).labels, z.array(z.string())) };
}

/** Loads the model in the folder. Throws if it cannot be tested in this run. */
async function openServed(folder: string, prepared: PreparedJob) {
  const { graph, weights, manifest, plan } = prepared;
  const files = resultFiles(folder);
  const { savedJob, classes } = await readServed(folder);
  const changed = architectureChange(savedJob.resolved, prepared.job);
  const incompatible = (how: string): ThawError => new ThawError('ModelInvalid', how);
  if (!isDeepStrictEqual(classes, [...manifest.classes]))
    throw incompatible(describeClassChange(classes, manifest.classes));
  if (savedJob.modelDigest !== prepared.modelDigest)
    throw incompatible('it was trained from a different pretrained model');
  if (changed)
    throw incompatible(`its ${changed.path} is ${JSON.stringify(changed.before)}, not ${JSON.stringify(changed.now)}`);
  const saved = await readFile(files.trained).catch((cause: unknown) => {
    throw incompatible(`its trained tensors cannot be read: ${cause}`);
  });
  // Rejects tensors that the model does not have.
  finalWeights(graph, weights, readFloatTensors(saved, files.trained), files.trained);
  const scale = savedJob.resolved.model.head.find((layer) => layer.kind === 'rescaling');
  const state = scale ? rescaleOutput(graph, saved, scale) : saved;
  // Detectors are compared by mAP, which needs no threshold.
  if (plan.calibrate !== 'thresholds' || objectiveOf(prepared.job.task).evaluation.confidenceThreshold)
    return { state };
  const { thresholds } = await readJsonFile(files.thresholds, storedThresholdsSchema);
  return { state, thresholds: classes.map((name) => thresholds[name] ?? 0.5) };
}

function describeClassChange(before: readonly string[], now: readonly string[]): string {
  const [oldClasses, newClasses] = [new Set(before), new Set(now)];
  const [added, gone] = [now.find((name) => !oldClasses.has(name)), before.find((name) => !newClasses.has(name))];
  if (added !== undefined) return `it was not trained on the class "${added}"`;
  return gone === undefined
    ? 'its classes are in a different order'
    : `its class "${gone}" is no longer in the dataset`;
}

/**
 * A regression model predicts targets standardized by its own training labels, which differ between runs. Folds the
 * difference into the layer before the rescaling, so that the predictions stay the same.
 */
function rescaleOutput(graph: Graph, state: Uint8Array, from: OutputScale): Uint8Array {
  const { scale: to } = modelOutput(graph);
  if (from.scale === to.scale && from.offset === to.offset) return state;
  const { tensors: stored, metadata } = readSafetensors(state, 'the served state');
  const tensors = new Map<string, Tensor>(floatsOf(stored, 'the served state'));
  const last = graph.layers.find((layer) => layer.path === outputLayer(graph)?.inputs[0]);
  for (const { name, shape } of last?.weights ?? []) {
    const values = tensors.get(name)?.data;
    if (!values) throw new ThawError('ModelInvalid', `its labels have a different scale, and no stage trains ${name}`);
    const shift = shape.length === 1 ? (from.offset - to.offset) / to.scale : 0;
    tensors.set(name, { shape, data: values.map((value) => (value * from.scale) / to.scale + shift) });
  }
  return writeSafetensors(tensors, metadata);
}
