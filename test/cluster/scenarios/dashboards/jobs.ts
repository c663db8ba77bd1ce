// Jobs for the dashboard checks. Their models are tiny, with just enough samples and epochs for each phase to last
// several scrapes.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { parse } from 'yaml';
import { writeVideo } from '../../../support/fixtures/small-video.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../../support/fixtures/tiny-job.ts';

/** The first pass, and each trial, have to last for several scrapes, also on an idle machine. */
const videos = 72;
const stretchesOfLabel = 50;
const requests = { cpu: '50m', memory: '256Mi', 'ephemeral-storage': '100Mi' };
const onCluster = { trainers: { resources: { requests } }, output: { uri: undefined } };

const head = (epochs: number) => ({ stages: [{ name: 'head', trainable: ['head/**'], epochs }] });

const aJob = (name: string, spec: Fields): string => aTinyJob({ metadata: { name }, spec: { ...onCluster, ...spec } });

const videoJob = aJob('clips', {
  task: 'videoClassification',
  model: { input: { frames: 4, framesPerSecond: 10 } },
  data: { source: 'file:videos/stretches.csv' },
  train: { microBatch: 2, optimizer: { adam: { learningRate: 0.001 } }, schedule: head(15) },
  trainers: { ...onCluster.trainers, replicas: 2 },
});

export const failingJob = aJob('wrong', {
  train: { schedule: { stages: [{ name: 'head', trainable: ['no-such-layer/**'], epochs: 1 }] } },
});

export const waitingJob = aJob('early', { data: { source: 'file:not-uploaded' } });

/** One of its three trials continues after the first comparison. */
export const sweep = {
  apiVersion: 'thaw.dev/v1alpha1',
  kind: 'FineTuneSweep',
  metadata: { name: 'rates' },
  spec: {
    job: parse(aJob('rates', { train: { microBatch: 2, schedule: head(60) } })).spec,
    parameters: { 'train.schedule.stages[0].learningRate': { values: [1e-5, 1e-4, 1e-2] } },
    halving: { factor: 3, epochs: 50 },
  },
};

/** Writes the model, the images with `job.yaml`, and the videos with `clips.yaml`. */
export async function writeData(folder: string): Promise<void> {
  await writeTinyJob(folder, { images: { perClass: 300 }, changes: { spec: onCluster } });
  const place = path.join(folder, 'videos');
  await mkdir(place, { recursive: true });
  const rows = ['path,start,end,label'];
  for (let i = 0; i < videos; i++) {
    await writeVideo(place, {
      name: `${i}.mp4`,
      filter: `drawbox=x=${2 * (i % 24)}:w=${9 + 2 * Math.floor(i / 24)}:color=red:t=fill`,
    });
    for (let k = 0; k < stretchesOfLabel; k++) {
      const timeRange = (start: number) => `${(start + k / 125).toFixed(3)},${(start + k / 125 + 0.4).toFixed(3)}`;
      rows.push(`${i}.mp4,${timeRange(0)},early`, `${i}.mp4,${timeRange(1.2)},late`);
    }
  }
  await writeFile(path.join(place, 'stretches.csv'), rows.join('\n'));
  await writeFile(path.join(folder, 'clips.yaml'), videoJob);
}
