import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { createInbox, Superseded } from '../link/inbox.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { extractChunks } from './extract-chunks.ts';

/** A pass of three chunks, the first of which is already in the store. */
function aPass() {
  const inbox = createInbox();
  const [reports, extracted, uploads] = [[] as unknown[], [] as number[][], [] as (() => void)[]];
  const store = { isRefusing: false };
  const ended = extractChunks({
    link: {
      ...inbox,
      board: progressBoard(newBoardBuffer()),
      send: (message) => reports.push(message.extracted?.refusals ?? message.extracted?.finished),
    },
    revision: 1,
    featureWork: () => ({}),
    extractor: {
      missingRows: [0, 8, 8],
      lookaheadRows: 8,
      room: () => 'job',
      isRefused: () => store.isRefusing,
      resume: () => void Object.assign(store, { isRefusing: false }),
      extract: async (chunk, upcoming) => void extracted.push([chunk, ...upcoming]),
      flush: () => new Promise((resolve) => uploads.push(resolve)),
    },
  });
  const assign = (chunks: number[], revision = 1) => {
    inbox.receive({ kind: 'chunks', chunks: { term: 1, revision, chunks, laterChunks: 0 } });
    return turn();
  };
  return { store, inbox, reports, extracted, uploads, ended, assign };
}

test('feature extraction continues while earlier features are still uploading', async () => {
  const { reports, extracted, uploads, assign } = aPass();
  await assign([2, 1]);
  await assign([2, 1]);
  assert.deepEqual([extracted, reports], [[[2, 1], [1]], [[0]]]);
  uploads[0]?.();
  await turn();
  assert.deepEqual(reports.at(-1), [0, 2]);
});

test('a trainer does not extract features that are already stored', async () => {
  const { reports, extracted, assign } = aPass();
  await assign([0]);
  assert.deepEqual([reports, extracted], [[[0], [0]], []]);
});

test('a trainer reports a finished chunk again if it gets that chunk back', async () => {
  const { reports, extracted, uploads, assign } = aPass();
  await assign([1]);
  uploads[0]?.();
  await assign([]);
  reports.length = 0;
  await assign([1]);
  assert.deepEqual([reports, extracted], [[[0, 1]], [[1]]]);
});

test('a trainer ignores an outdated assignment to extract features', async () => {
  const { inbox, extracted, ended, assign } = aPass();
  await assign([1], 7);
  inbox.receive({ kind: 'directive', directive: { revision: 8 } as never });
  await assert.rejects(ended, Superseded);
  assert.deepEqual(extracted, []);
});

test('a chunk whose write was refused is handed back, and is extracted again after a pause', async () => {
  const { store, reports, extracted, uploads, assign } = aPass();
  await assign([1]);
  store.isRefusing = true;
  uploads[0]?.();
  await assign([]);
  assert.equal(reports.at(-1), 1);
  for (const chunks of [[], [], [1]]) await assign(chunks);
  assert.deepEqual([extracted, reports.at(-1)], [[[1], [1]], [0]]);
});
