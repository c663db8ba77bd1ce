import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { smallFloatsMax, storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { smallGraph } from '../testing/small-model.ts';
import { sourceWeightsIn } from './source-weights.ts';

test('a large tensor is memory-mapped only if it is frozen in every training stage', async (context) => {
  const name = 'backbone/block1_conv/kernel';
  const file = path.join(await temporaryFolder(context), 'blob');
  const large = { shape: [smallFloatsMax + 1], data: new Float32Array(smallFloatsMax + 1) };
  await writeFile(file, writeSafetensors(new Map([[name, large]])));
  const staysWith = (later: string): boolean => {
    const job = { stages: [{ select: ['head/**'] }, { select: [later] }] } as unknown as ResolvedJob;
    const weights = sourceWeightsIn(file, { job, graph: smallGraph(), log: { warn: () => undefined } });
    return storedFormOf(weights.get(name) ?? {}) !== undefined;
  };
  assert.deepEqual(['last(1)', '**', 'ranked(1)'].map(staysWith), [true, false, false]);
});

test('a small pretrained tensor is loaded with a regular file read instead of through mmap', async (context) => {
  const file = path.join(await temporaryFolder(context), 'blob');
  const tensors = new Map([['backbone/block1_conv/bias', { shape: [1], data: Float32Array.of(7) }]]);
  await writeFile(file, writeSafetensors(tensors));
  const map = () => writeSafetensors(tensors).fill(0, -4);
  const job = { stages: [] } as unknown as ResolvedJob;
  assert.deepEqual(sourceWeightsIn(file, { job, graph: smallGraph(), log: { warn: () => undefined }, map }), tensors);
});

test('a trainer memory-maps large frozen matrices, but not one-dimensional tensors', async (context) => {
  const file = path.join(await temporaryFolder(context), 'blob');
  const data = new Float32Array(2 ** 15);
  const tensors = { kernel: { shape: [2, 2 ** 14], data }, vector: { shape: [2 ** 15], data } };
  await writeFile(file, writeSafetensors(new Map(Object.entries(tensors))));
  const job = { stages: [] } as unknown as ResolvedJob;
  const weights = sourceWeightsIn(file, { job, graph: smallGraph(), log: { warn: () => undefined } });
  const staying = [...weights].filter(([, tensor]) => storedFormOf(tensor)).map(([name]) => name);
  assert.deepEqual(staying, ['kernel']);
});
