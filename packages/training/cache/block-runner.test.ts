import assert from 'node:assert/strict';
import { it } from 'node:test';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { blockRunner } from './block-runner.ts';
import { noFeatureCounts } from './feature-counts.ts';
import type { Route } from './feature-options.ts';
import { FeatureStore } from './feature-store.ts';
import { memoryRows } from './tiers/memory-rows.ts';

/** Runs blocks of one sample, whose feature is its byte. The block with byte 0 fails to start. */
function journalOf(bytes: readonly number[], blocksAhead: number | undefined): string[] {
  const journal: string[] = [];
  const route: Route = {
    from: null,
    passes: [],
    start([byte = 0]) {
      if (byte === 0) throw new Error('full');
      journal.push(`start ${byte}`);
      return () => {
        journal.push(`read ${byte}`);
        return [Float32Array.of(byte)];
      };
    },
  };
  const [store, counts, board] = [
    new FeatureStore({ memory: memoryRows(0) }),
    noFeatureCounts(),
    progressBoard(newBoardBuffer()),
  ];
  const runner = blockRunner({ level: null, store, counts, board, blockSize: 1, blocksAhead }, (entries) => {
    for (const [, row] of entries) journal.push(`keep ${row === 'bad' ? row : new Float32Array(row.slice().buffer)}`);
  });
  try {
    for (const index of bytes) {
      const refs = [{ set: 'train' as const, index, view: 0 }];
      runner.run(route, { refs, input: Uint8Array.of(index), present: [true] });
    }
  } catch {
    journal.push('failed');
  }
  runner.flush();
  return journal;
}

it("on a GPU, one batch's features are written to the cache while the next batch is computed", () => {
  assert.deepEqual(journalOf([1, 2], 4), ['start 1', 'read 1', 'start 2', 'keep 1', 'read 2', 'keep 2']);
});

it("on a CPU, one batch's features are written to the cache before the next batch starts", () => {
  assert.deepEqual(journalOf([1, 2], undefined), ['start 1', 'read 1', 'keep 1', 'start 2', 'read 2', 'keep 2']);
});

it("a batch's features are cached even if computing the next batch fails", () => {
  assert.deepEqual(journalOf([1, 0], 4), ['start 1', 'read 1', 'keep 1', 'failed']);
});
