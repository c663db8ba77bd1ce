// Compares DETR with transformers: its outputs, and its losses over 20 SGD steps of all layers. Takes three minutes.
// Usage: `node --import tsx test/parity/torch/detr.check.ts [FOLDER]`, with torch, transformers, timm and scipy in
// the python3 on PATH. FOLDER is a download of facebook/detr-resnet-50, or OUT/model of a run with at least three
// classes. Without it, the script records the reference of the tiny test model.

import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { writeTinyDetr } from '../../support/fixtures/tiny-detr.ts';
import { assertSameDetr, type DetrCase, type DetrResult, tinyCase, trainDetr } from './detr-training.ts';

async function compare(folder: string, given: DetrCase): Promise<DetrResult> {
  const args = ['-B', path.join(import.meta.dirname, 'detr_model.py'), folder, JSON.stringify(given)];
  const expected: DetrResult = JSON.parse(execFileSync('python3', args, { encoding: 'utf8' }));
  const found = await trainDetr(folder, given);
  console.table(expected.losses.map((loss, step) => ({ transformers: loss, thaw: found.losses[step] })));
  const [outputs, losses] = assertSameDetr(found, expected);
  console.log(`largest relative error: outputs ${outputs}, losses ${losses}`);
  return expected;
}

const [model] = process.argv.slice(2);
if (model) await compare(path.resolve(model), { ...tinyCase, height: 128, width: 160, learningRate: 1e-7 });
else {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-detr-'));
  await writeTinyDetr(folder);
  const expected = await compare(folder, tinyCase).finally(() => rm(folder, { recursive: true }));
  await writeFile(path.join(import.meta.dirname, 'detr.golden.json'), `${JSON.stringify(expected)}\n`);
}
