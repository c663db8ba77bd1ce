// The prepared tiny job, for tests that act as the coordinator. It has 24 training images in two shards (three steps
// per epoch), three validation images and three test images.

import path from 'node:path';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import type { TimedJob } from '@thaw/inference/process/measure-times.ts';
import type { InferenceModel } from '@thaw/inference/process/messages.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { textClassChanges, writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';

/** Writes the model and images to `folder`. `spec` overrides fields of the job. */
export async function preparedTinyJob(folder: string, spec: Fields = {}): Promise<PreparedJob> {
  await writeTinyJob(folder, { images: { perClass: 10 } });
  return prepared(folder, { data: { shards: 2 }, trainers: { max: 2 }, ...spec });
}

/** An untrained text classifier with byte-level tokens. The sequence length is 16 in training and 48 at most. */
export async function tinyTextModel(folder: string): Promise<InferenceModel> {
  await writeTinyTexts(folder);
  const { graph, weights, job, tokenizer } = await prepared(folder, textClassChanges);
  const preprocessing = { ...job.model.preprocessing, tokenizer };
  return { graph, weights, task: job.task, preprocessing, loss: job.train.loss, temperature: 1, engine: 'cpu' };
}

/** The job as it is sent to an inference process. */
export function sentJob({ job, graph, weights, manifest, dataRoot }: PreparedJob): TimedJob {
  return { job, graph, weights, manifest: writeManifest(manifest), dataRoot };
}

function prepared(folder: string, spec: Fields): Promise<PreparedJob> {
  const cacheDirectory = path.join(folder, 'cache');
  return prepareJob({ jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: folder, cacheDirectory });
}
