// Resolves the model argument of an inference command. An output folder in a bucket is downloaded first, so that a pod
// needs no volume.

import path from 'node:path';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder } from '@thaw/common/system/write-file.ts';
import { mountedPath } from '@thaw/datasets/storage/mounts.ts';
import { weightsFileName } from '@thaw/models/keras/write-layers-model.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { InferenceContext } from '../inference-context.ts';
import { isBucketAddress, type SampleObject } from '../inputs/input-buckets.ts';
import { copyObject } from '../inputs/input-downloads.ts';
import { openTrainedModel, type TrainedModel } from './open-trained-model.ts';

const files = resultFiles('');
const settingFiles = [
  ...[files.report, files.labels, files.preprocessing, files.calibration, files.thresholds],
  ...[files.graph, files.tokenizer, files.tokenizerConfig, files.transformersConfig, files.trainedSamples],
];
/** In the order in which readWeights() prefers them. Only one format is downloaded. */
const weightFormats = [
  [files.safetensors],
  [files.modelJson, path.join(files.modelFolder, weightsFileName)],
  [files.kerasArchive],
  [files.kerasH5],
] as const;

/** Opens the output folder at a path or an s3:// address. Throws as openTrainedModel() does, or the errors of a bucket. */
export async function openModelAt(
  context: InferenceContext,
  out: string,
  { needsFingerprints = false } = {},
): Promise<TrainedModel> {
  const { world, scratch } = context;
  if (!isBucketAddress(out)) return openTrainedModel(path.resolve(world.cwd, out), world);
  if (!(await isOutputInBucket(context, out))) {
    const expected = 'expected a copy of the output folder of a finished `thaw run`';
    throw new ThawError('SourceNotFound', `${out}: found no ${files.report}; ${expected}`);
  }
  const folder = path.join(scratch, 'trained-model');
  await makeFolder(resultFiles(folder).modelFolder).catch(failStorage(folder, `downloading ${out}`));
  await makeFolder(path.dirname(resultFiles(folder).fingerprints)).catch(failStorage(folder, `downloading ${out}`));
  const optional = needsFingerprints ? [files.fingerprints] : [];
  for (const name of [...settingFiles, ...optional, ...(await weightFiles(context, out))]) {
    const object = await objectAt(context, out, name);
    if (object) await copyObject(object, path.join(folder, name));
  }
  return openTrainedModel(folder).catch((cause: unknown) => {
    if (!(cause instanceof ThawError)) throw cause;
    throw new ThawError(cause.code, cause.message.split(folder).join(out.replace(/\/+$/, '')), { cause });
  });
}

export async function isOutputInBucket(context: InferenceContext, model: string): Promise<boolean> {
  return isBucketAddress(model) && (await objectAt(context, model, files.report)) !== undefined;
}

async function weightFiles(context: InferenceContext, out: string): Promise<readonly string[]> {
  for (const names of weightFormats) if (await objectAt(context, out, names[0])) return names;
  return [];
}

async function objectAt({ buckets }: InferenceContext, out: string, name: string): Promise<SampleObject | undefined> {
  const address = `${out}/${name}`;
  await buckets.include(address);
  return buckets.objectOf({ file: mountedPath(address) });
}
