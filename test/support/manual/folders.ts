// Builds the files that the manual's commands refer to from tiny fixtures. Trained models come from real runs.

import { createHash } from 'node:crypto';
import { copyFile, cp, mkdir, readdir, readFile, rename, symlink, unlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { guessJob } from '@thaw/datasets/guessing/guess-job.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import sharp from 'sharp';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { ffmpeg } from '../fixtures/small-video.ts';
import { writeFiles } from '../fixtures/temporary-folder.ts';
import { writeImages } from '../fixtures/tiny-images.ts';
import { aTinyJob, type Fields } from '../fixtures/tiny-job.ts';
import { writeTinyModel } from '../fixtures/tiny-model.ts';
import { writeTinyTexts } from '../fixtures/tiny-texts.ts';
import { copyTrained } from '../fixtures/trained-models.ts';
import type { Terminal } from './terminal.ts';

export const headFor = (epochs: number): Fields => ({
  schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs }] },
});

/** Returns a job without `output.uri`, so that it writes to `out/NAME`. */
export function aJob(name: string, spec: Fields): string {
  return aTinyJob({ metadata: { name }, spec: { ...spec, output: { ...(spec.output as Fields), uri: undefined } } });
}

/** Writes `photos`, with a folder for each class, and `new.jpg`, which shows a circle. */
async function writePhotos(folder: string): Promise<void> {
  await writeImages(path.join(folder, 'photos'), { classes: ['circle', 'square'], perClass: 20 });
  await writeImages(path.join(folder, 'more-photos'), { classes: ['circle', 'square'], perClass: 3, seed: 2 });
  await sharp(path.join(folder, 'more-photos', 'circle', '000.png')).toFile(path.join(folder, 'new.jpg'));
  for (const name of ['new', 'new-photos']) {
    await cp(path.join(folder, 'more-photos', 'circle'), path.join(folder, name), { recursive: true });
  }
}

/** Writes the photos, and caches the default model, because the commands run offline. */
export async function photos({ folder, cache }: Terminal): Promise<void> {
  await writePhotos(folder);
  const { model } = await guessJob(path.join(folder, 'photos'));
  await openModelSource(model, { baseDirectory: folder, cacheDirectory: cache });
}

/** Writes the photos, plus `photos.yaml` and `job.yaml` for the tiny model. */
export async function photoJobs(terminal: Terminal, epochs = 3): Promise<void> {
  await writePhotos(terminal.folder);
  await writeTinyModel(path.join(terminal.folder, 'model'));
  const job = aJob('photos', { data: { source: 'file:photos', shards: 4 }, train: headFor(epochs) });
  await writeFiles(terminal.folder, { 'photos.yaml': job, 'job.yaml': job });
}

export function endlessJob(terminal: Terminal): Promise<void> {
  return photoJobs(terminal, 100_000);
}

/** Writes the photo jobs, plus the manual's sweep as `rates.yaml`, reduced from twenty trials to three. */
export async function sweep(terminal: Terminal): Promise<void> {
  await photoJobs(terminal);
  const page = await readFile(path.join(repositoryRoot, 'docs', 'sweeps.md'), 'utf8');
  const [, block] = /^```yaml\n(.*?)^```/ms.exec(page) ?? [];
  await writeFile(path.join(terminal.folder, 'rates.yaml'), `${block}  trials: 3\n`);
}

/** Links `thaw` and `examples` of this checkout, and trains the tiny model into `out/digits`. */
export async function checkout(terminal: Terminal): Promise<void> {
  await photoJobs(terminal);
  for (const name of ['thaw', 'examples']) {
    await symlink(path.join(repositoryRoot, name), path.join(terminal.folder, name));
  }
  await terminal.run('thaw run job.yaml --out out/digits');
}

/** Writes `reviews.csv`, and puts a tiny DistilBERT in the Hugging Face cache in place of the default model. */
export async function reviews({ folder, home, cache }: Terminal): Promise<void> {
  const rows = Array.from({ length: 40 }, (_, i) => (i % 2 === 0 ? `Good ${i}!,good` : `Bad ${i}.,bad`));
  await writeFile(path.join(folder, 'reviews.csv'), ['text,label', ...rows].join('\n'));
  await writeTinyTexts(home);
  // The machine's source cache may contain the real model.
  await unlink(path.join(cache, 'sources'));
  const kept = path.join(home, 'hub', 'models--sentence-transformers--all-MiniLM-L6-v2');
  const commit = '1'.repeat(40);
  await writeFiles(kept, { 'refs/main': commit });
  await mkdir(path.join(kept, 'snapshots', commit), { recursive: true });
  for (const name of await readdir(path.join(home, 'bert'))) {
    const bytes = await readFile(path.join(home, 'bert', name));
    const blob = path.join('blobs', createHash('sha256').update(bytes).digest('hex'));
    await writeFiles(kept, { [blob]: bytes });
    await symlink(path.join(kept, blob), path.join(kept, 'snapshots', commit, name));
  }
}

/** Writes `job.yaml` for object detection, its trained model `OUT`, and `images`. */
export async function objects({ folder }: Terminal): Promise<void> {
  await copyTrained('objectDetection', folder, { job: 'job.yaml', out: 'OUT' });
  await mkdir(path.join(folder, 'images'));
  await copyFile(path.join(folder, 'shapes', '000.png'), path.join(folder, 'images', 'one.png'));
}

/** Writes `matches.yaml`, `matches.csv` with videos in which a light goes on, and `match.mp4`. */
export async function matches({ folder }: Terminal): Promise<void> {
  await writeTinyModel(path.join(folder, 'model'));
  const rows = ['path,start,end,label'];
  for (let video = 0; video <= 10; video++) {
    const [start, end, colour] = [1 + video / 4, 3 + video / 4, video % 2 === 0 ? 'red' : 'blue'];
    const source = `color=gray:s=48x48:r=10:d=8,drawbox=color=${colour}:t=fill:enable='between(t,${start},${end})'`;
    await ffmpeg(['-f', 'lavfi', '-i', source, '-pix_fmt', 'yuv420p', path.join(folder, `${video}.mp4`)]);
    if (video < 10) rows.push(`${video}.mp4,${start},${end},${colour}`);
  }
  await rename(path.join(folder, '10.mp4'), path.join(folder, 'match.mp4'));
  const job = aJob('matches', {
    task: 'actionDetection',
    model: { input: { frames: 4, framesPerSecond: 10, windows: 20 }, head: undefined },
    data: { source: 'file:matches.csv', shards: 4 },
    train: { microBatch: 2, ...headFor(2) },
    output: { metric: undefined },
  });
  await writeFiles(folder, { 'matches.csv': rows.join('\n'), 'matches.yaml': job });
}

/** Writes `letter.txt`, and `OUT`, which answers questions. */
export async function questions({ folder }: Terminal): Promise<void> {
  await copyTrained('questionAnswering', folder, { job: 'job.yaml', out: 'OUT' });
  await writeFiles(folder, { 'letter.txt': 'Ada is in ab7.' });
}

/** Writes `other-texts`, and `OUT`, which is a language model. */
export async function languageModel({ folder }: Terminal): Promise<void> {
  await copyTrained('languageModeling', folder, { job: 'job.yaml', out: 'OUT' });
  await writeFiles(folder, { 'other-texts/one.txt': 'This is another text. It says little more.\n' });
}

/** Writes `chat.yaml` and its trained model `out/chat`. */
export function chat({ folder }: Terminal): Promise<void> {
  return copyTrained('chat', folder, { job: 'chat.yaml', out: 'out/chat' });
}
