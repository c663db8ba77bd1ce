import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import type { Sample } from '@thaw/tasks/modalities/modality.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { evaluateSamples } from './evaluate-samples.ts';
import type { Notice } from './messages.ts';
import type { SizedModels } from './sized-models.ts';

test('evaluation uses the right bytes and labels for each of several samples stored in one file', async (context) => {
  const folder = await folderWith(context, { both: '.abcde' });
  const [read, judged, notices] = [[] as unknown[], [] as unknown[], [] as Notice[]];
  const reader = {
    rowBytes: 1,
    async read({ bytes, timeRange }: Sample) {
      read.push([`${Buffer.from(bytes as Uint8Array)}`, timeRange]);
      return Uint8Array.of(0);
    },
  };
  const program = {
    partition: { prefix: [], boundary: ['input'], boundaryFloats: 1 },
    startFeatures: (rows: Uint8Array) => () => [Float32Array.from(rows)],
    evaluate: (features: Float32Array) => ({ outputs: features, losses: features }),
    counting: () => ({ add: (_: unknown, { label }: { label: unknown }) => judged.push(label), counts: () => ({}) }),
  };
  const networks = { usual: { reader, blockSize: 2, program: () => program } } as unknown as SizedModels;
  const answers = [1, 2].map((first) => ({
    kind: 'answer' as const,
    width: 8,
    height: 1,
    first,
    last: 3,
    right: ['x'],
  }));
  const samples = {
    ids: ['a', 'b'],
    files: Array(2).fill(path.join(folder, 'both')),
    labels: [0, 0],
    pieces: [{ offset: 1, bytes: 2 }, { offset: 3, bytes: 3 }], // biome-ignore format: a table
    timeRanges: [0, 1500, 2000, 4000],
    regions: answers.map(packAnnotations),
  };
  const job = {
    task: 'imageClassification',
    model: { preprocessing: {} },
    data: { augment: [] },
    train: { seed: 0 },
  } as const;
  await evaluateSamples(networks, samples, { job, notify: (notice) => notices.push(notice) });
  assert.deepEqual(read.sort(), [
    ['ab', { start: 0, end: 1.5 }],
    ['cde', { start: 2, end: 4 }],
  ]);
  assert.deepEqual(judged, answers);
  assert.deepEqual(
    notices,
    ['features', 'evaluate'].map((phase) => ({ kind: 'progress', phase, done: 2, total: 2 })),
  );
});
