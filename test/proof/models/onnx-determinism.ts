// Trains an ONNX model with convolutions and attention through `thaw run`: on one, two and four trainers, and once with
// adapters. All trainer counts must give bitwise identical weights, and onnxruntime must match `thaw predict`.
// Usage: `node --import tsx test/proof/models/onnx-determinism.ts FOLDER`

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { trainedBy } from '../../support/determinism.ts';
import { exportedPredictions, predictionDistance } from '../../support/exported-predictions.ts';
import { writeImages } from '../../support/fixtures/tiny-images.ts';
import { aTinyJob, type Fields } from '../../support/fixtures/tiny-job.ts';
import { onnxPython } from '../../support/onnx-python.ts';
import { startThaw } from '../../support/thaw-process.ts';
import { runPython } from './onnx-python.ts';

const exports = path.resolve(process.argv[2] ?? '.');
const file = path.join(exports, 'edgenext_xx_small-dynamo-fixed-64.onnx');
const names = ['images/circle/000.png', 'images/stripes/001.png'];

await mkdir(exports, { recursive: true });
if (!existsSync(file)) await runPython('onnx-export.py', [exports, 'timm:edgenext_xx_small dynamo fixed 64']);
const folder = await mkdtemp(path.join(exports, 'determinism-'));
await writeImages(path.join(folder, 'images'));

await prove('blocks', [1, 2, 4], { trainable: 'last(2)' });
await prove('adapters', [2], { trainable: 'adapters', model: { adapters: { rank: 2, layers: ['last(1)'] } } });

async function prove(
  name: string,
  trainers: readonly number[],
  { trainable, model }: { trainable: string; model?: Fields },
) {
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 2 },
    { name, trainable: ['head/**', trainable], epochs: 2, learningRate: 0.001 },
  ];
  const spec = {
    model: { source: `file:${file}`, input: { preset: 'torch' }, head: undefined, ...model },
    train: { schedule: { stages } },
    output: { weights: 'last' },
  };
  await writeFile(path.join(folder, 'job.yaml'), aTinyJob({ spec }));
  const { weightsDigest } = await trainedBy(trainers, folder, { out: name });
  const out = path.join(folder, `${name}-${trainers[0]}`);
  const distance = predictionDistance(await byOnnxruntime(out), await predicted(out));
  console.log(
    `${name}: ${weightsDigest} with ${trainers.join(', ')} trainers; onnxruntime differs by ${distance.toExponential(1)}`,
  );
  assert.ok(distance <= 1e-4);
}

async function byOnnxruntime(out: string): Promise<unknown> {
  const python = await onnxPython();
  if (typeof python === 'string') throw new Error(python);
  return (await exportedPredictions('onnxruntime', python, [{ out, names, folder }]))[0];
}

async function predicted(out: string): Promise<object[]> {
  const { status, stdout, said } = await (await startThaw(['predict', out, ...names, '--json'], { cwd: folder })).ended;
  assert.equal(status, 0, said);
  const lines = stdout.trim().split('\n');
  return lines.map((line) => JSON.parse(line) as { file: string }).map(({ file: _, ...fields }) => fields);
}
