// The commands of docs/video-project.md, on clips of three colors and a tiny V-JEPA 2.

import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { writeClipModel } from '../fixtures/clip-models.ts';
import { writeVideo } from '../fixtures/small-video.ts';
import { writeFiles } from '../fixtures/temporary-folder.ts';
import type { Scene } from './play.ts';
import type { Terminal } from './terminal.ts';

const colors = { squat: 'red', lunge: 'blue', plank: 'green' };
const fill = (color: string, from = 0) => `drawbox=color=${color}:t=fill:enable='gte(t,${from})'`;

/** Writes two classes with one misplaced clip, the new class in `later`, and a recording. */
async function write({ folder }: Terminal): Promise<void> {
  await writeClipModel(path.join(folder, 'model'), 'V-JEPA 2');
  const clip = async (name: string, color: string, seed: number) => {
    await mkdir(path.dirname(path.join(folder, name)), { recursive: true });
    const spot = `drawbox=x=${(7 * seed) % 44}:y=${(11 * seed) % 28}:w=20:h=20:color=white:t=fill`;
    await writeVideo(folder, { name, rate: '8', seconds: 1, filter: `${fill(color)},${spot}` });
  };
  const rows = Array.from({ length: 12 }, (_, i) => {
    const split = ['test', 'validation'][i >> 1] ?? 'train';
    return `${folder}/later/${i}.mp4,plank,,,${split},new-${i}\n`;
  });
  for (let i = 0; i < 12; i++) {
    await clip(`workouts/squat/squat${i}.mp4`, colors.squat, i);
    await clip(`workouts/lunge/lunge${i}.mp4`, colors.lunge, i + 12);
    await clip(`later/${i}.mp4`, colors.plank, i + 24);
  }
  await clip('workouts/squat/misplaced.mp4', colors.lunge, 40);
  await writeVideo(folder, {
    name: 'session.mp4',
    rate: '8',
    seconds: 6,
    filter: `${fill('red')},${fill('green', 3)}`,
  });
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: { frames: 4, size: 24, sampling: 'uniform' } },
    data: { source: 'file:workouts', shards: 2 },
    train: { schedule: { preset: 'linear-probe', epochs: 20 } },
  };
  await writeFiles(folder, { 'workouts.yaml': JSON.stringify(job), 'new-rows.csv': rows.join('') });
}

export const projectScene: Scene = {
  name: 'a video project',
  write,
  steps: [
    { command: 'thaw data check workouts.yaml --preview clips.html', says: /all 25 samples/, leaves: ['clips.html'] },
    {
      command: 'thaw run workouts.yaml',
      shownBy: ['sed -n 2p out/workouts/label-review.csv', /misplaced\.mp4","squat","lunge"/],
    },
    {
      first: `sed '2s/"squat","lunge"/"lunge","lunge"/' out/workouts/label-review.csv > labels.csv`,
      command: 'thaw run workouts.yaml --set data.source=file:labels.csv --out out/corrected',
      says: /computed 0 times/,
    },
    { command: 'thaw runs compare out/workouts out/corrected', leaves: ['runs.html'] },
    {
      first: 'cat new-rows.csv >> labels.csv',
      command:
        'thaw run workouts.yaml --set data.source=file:labels.csv --set model.source=file:out/corrected --out out/next',
      shownBy: ['cat out/next/labels.json', /plank/],
    },
    { command: 'thaw evaluate out/corrected labels.csv', says: /accuracy/ },
    { command: 'thaw evaluate out/next labels.csv', says: /plank/ },
    {
      command: 'thaw predict out/next session.mp4 --draw timeline',
      says: /to 0:03\S* squat .*\n.*to 0:06\S* plank/,
      leaves: ['timeline/moments.html'],
    },
    {
      command: 'thaw model export out/next --format transformers,onnx',
      leaves: ['out/next/model/transformers/video_classifier.py', 'out/next/model/model.onnx'],
    },
  ],
};
