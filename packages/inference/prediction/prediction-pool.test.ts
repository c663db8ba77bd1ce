import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { Inference } from '../process/inference-process.ts';
import { predictionPool } from './prediction-pool.ts';

test('whole blocks are spread evenly over the processes, and their results keep their order', async () => {
  const blocks: string[][] = [[], []];
  const processes = blocks.map((own, index) => ({
    predict: (async (rows: readonly unknown[]) => {
      own.push(rows.join(''));
      if (index === 0) await turn();
      return rows;
    }) as Inference['predict'],
  }));
  const rows = [...'abcdefg'] as never[];
  assert.deepEqual(await predictionPool(processes, 2).predict(rows, false), rows);
  assert.deepEqual(blocks, [
    ['ab', 'ef'],
    ['cd', 'g'],
  ]);
});
