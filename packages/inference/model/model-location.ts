// Resolves the model argument of an inference command. An output folder in a bucket is downloaded first, so that a pod
// needs no volume.

import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder } from '@thaw/common/system/write-file.ts';
import { mountedPath } from '@thaw/datasets/storage/mounts.ts';
import { weightsFileName } from '@thaw/models/keras/write-layers-model.ts';
import type { ResultFiles } from '@thaw/results/result-files.ts';
import type { InferenceContext } from '../inference-context.ts';
import type { SampleObject } from '../inputs/input-buckets.ts';
import { copyObject } from '../inputs/input-downloads.ts';
import { modelLayouts, openTrainedModel, type TrainedModel } from './open-trained-model.ts';

function settingFiles(files: ResultFiles): string[] {
  return [
    ...[files.report, files.labels, files.preprocessing, files.calibration, files.thresholds],
    ...[files.graph, files.tokenizer, files.tokenizerConfig, files.transformersConfig, files.trainedSamples],
  ];
}

/** Opens the output folder at a path or a bucket address. Throws as openTrainedModel() does, or the errors of a bucket. */
export async function openModelAt(
  context: InferenceContext,
  out: string,
  { needsFingerprints = false } = {},
): Promise<TrainedModel> {
  const { world, scratch } = context;
  if (!isBucketAddress(out)) return openTrainedModel(path.resolve(world.cwd, out), world);
  const files = await layoutInBucket(context, out);
  if (!files) {
    const expected = 'expected a copy of the model folder or output folder of a finished `thaw run`';
    throw new ThawError('SourceNotFound', `${out}: found no inference.json or report.json; ${expected}`);
  }
  const folder = path.join(scratch, 'trained-model');
  const optional = needsFingerprints ? [files.fingerprints] : [];
  for (const name of [...settingFiles(files), ...optional, ...(await weightFiles(context, out, files))]) {
    const object = await objectAt(context, out, name);
    if (!object) continue;
    await makeFolder(path.join(folder, path.dirname(name))).catch(failStorage(folder, `downloading ${out}`));
    await copyObject(object, path.join(folder, name));
  }
  return openTrainedModel(folder).catch((cause: unknown) => {
    if (!(cause instanceof ThawError)) throw cause;
    throw new ThawError(cause.code, cause.message.split(folder).join(out.replace(/\/+$/, '')), { cause });
  });
}

export async function isOutputInBucket(context: InferenceContext, model: string): Promise<boolean> {
  return isBucketAddress(model) && (await layoutInBucket(context, model)) !== undefined;
}

async function layoutInBucket(context: InferenceContext, out: string): Promise<ResultFiles | undefined> {
  for (const files of modelLayouts('')) if (await objectAt(context, out, files.report)) return files;
  return undefined;
}

/** Only one format is downloaded: the one that readWeights() prefers. */
async function weightFiles(context: InferenceContext, out: string, files: ResultFiles): Promise<readonly string[]> {
  const weightFormats = [
    [files.safetensors],
    [files.modelJson, path.join(files.modelFolder, weightsFileName)],
    [files.kerasArchive],
    [files.kerasH5],
  ] as const;
  for (const names of weightFormats) if (await objectAt(context, out, names[0])) return names;
  return [];
}

async function objectAt({ buckets }: InferenceContext, out: string, name: string): Promise<SampleObject | undefined> {
  const address = `${out}/${name}`;
  await buckets.include(address);
  return buckets.objectOf({ file: mountedPath(address) });
}
