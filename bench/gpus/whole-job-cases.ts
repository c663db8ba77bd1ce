// The jobs of the whole-job benchmark, each a few minutes long on an A100. The images and clips are real files, repeated
// with distinct bytes. Every epoch counts as the best so far, as in a run that is still improving.

import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Fields } from '../../test/support/fixtures/tiny-job.ts';
import { visionPython } from '../../test/support/torch.ts';
import { requirePython } from '../harness/peer.ts';
import { type Dataset, datasets, fetchDataset } from '../quality/datasets.ts';
import { uniqueMp4 } from '../video/synthetic-videos.ts';
import { type GpuJob, gpuJobs } from './jobs.ts';

export interface WholeJob extends Omit<GpuJob, 'stage'> {
  readonly samples: number;
  readonly stages: readonly Fields[];
}

const stage = (name: string, epochs: number, fields: Fields): Fields => ({
  name,
  epochs,
  advanceOn: { metric: 'loss', minEpochs: epochs },
  ...fields,
});
const head = { trainable: ['head/**'] };

export const wholeJobs: Readonly<Record<string, WholeJob>> = {
  resnet50: {
    ...gpuJobs.resnet50,
    title: 'ResNet-50 in three stages, 10,000 photos',
    samples: 10_000,
    stages: [
      stage('head', 5, head),
      stage('last-blocks', 3, { trainable: ['head/**', 'last(3)'] }),
      stage('all', 15, gpuJobs.resnet50.stage),
    ],
    // JPEG decoders ignore bytes after the end of the image.
    write: repeatedFiles('groceries', '.jpg', (file, index) => Buffer.concat([file, Buffer.from(String(index))])),
  },
  distilbert: {
    ...gpuJobs.distilbert,
    title: 'DistilBERT, all layers, 20,000 texts',
    samples: 20_000,
    stages: [stage('all', 10, gpuJobs.distilbert.stage)],
  },
  vjepa2: {
    ...gpuJobs['video-head'],
    title: 'V-JEPA 2 in two stages, 2,500 clips',
    samples: 2500,
    stages: [stage('head', 10, head), stage('last-blocks', 10, gpuJobs.vjepa2.stage)],
    write: repeatedFiles('fights', '.mp4', uniqueMp4),
  },
};

/** Writes two class folders from the files of a dataset of the quality benchmark. */
function repeatedFiles(name: string, suffix: string, unique: (file: Buffer, index: number) => Buffer): GpuJob['write'] {
  return async (folder, samples) => {
    const dataset = datasets.find((one) => one.name === name) as Dataset;
    const source = await fetchDataset(dataset, await requirePython(visionPython()));
    const files = (await readdir(source, { recursive: true })).filter((file) => file.endsWith(suffix)).sort();
    const target = path.join(folder, 'data');
    for (const label of ['0', '1']) await mkdir(path.join(target, label), { recursive: true });
    for (let index = 0; index < samples; index++) {
      const file = await readFile(path.join(source, files[index % files.length] as string));
      await writeFile(path.join(target, String(index % 2), `${index}${suffix}`), unique(file, index));
    }
    return target;
  };
}
