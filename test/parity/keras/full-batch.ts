// Shared steps of the comparisons that train on one full batch, so that each epoch is one step.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { indexDataset } from '@thaw/datasets/index-dataset.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { anySample } from '@thaw/tasks/tasks.ts';
import { jsonLines } from '../../support/json-lines.ts';

/** Returns a class-balanced CSV with a split column, and one validation and test sample per class. */
export async function balancedCsv(source: string, trainSamples: number): Promise<string> {
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 } as const;
  const places = { baseDirectory: '.', cacheDirectory: cacheDirectory(process.env) };
  const { manifest, root } = await indexDataset({ source, split, of: anySample }, places);
  const { paths, labels } = manifest.sets.train;
  const rows = ['path,label,split'];
  for (const [label, name] of manifest.classes.entries()) {
    const perClass = trainSamples / manifest.classes.length;
    const ofClass = [...paths].filter((_, row) => labels[row] === label).slice(0, perClass + 2);
    for (const [i, file] of ofClass.entries()) {
      const set = i < perClass ? 'train' : i === perClass ? 'validation' : 'test';
      rows.push(`${path.join(root, file)},${name},${set}`);
    }
  }
  return `${rows.join('\n')}\n`;
}

/** Reads the loss of each step of the run in FOLDER/out. */
export async function trainedLosses(folder: string): Promise<number[]> {
  const text = await readFile(resultFiles(path.join(folder, 'out')).events, 'utf8');
  const events = jsonLines<{ kind: string; loss: number }>(text);
  return events.filter(({ kind }) => kind === 'epochTrained').map(({ loss }) => loss);
}
