// Restore points on a real disk: the fallback and messages when files are corrupt or missing.

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { fileNameOf } from '@thaw/common/data/digest.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { decodeCheckpoint, scheduleOf, statesIn } from '../core/state/checkpoint.ts';
import { initialState } from '../core/state/initial-state.ts';
import type { Checkpoint, RestorePoint } from '../core/state/state.ts';
import { aPlan } from '../testing/builders.ts';
import { checkpointStore, findCheckpoint } from './checkpoint-store.ts';

let folder = '';

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-snapshots-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const seen = [{ split: 'train', id: 'a.png', reason: 'torn' }];

/** Stores a checkpoint of the step and returns its restore point. */
async function store(step: number): Promise<RestorePoint> {
  const blobs = diskBlobStore(folder);
  const state = { digest: await blobs.put(`state of step ${step}`), bytes: 20 };
  const sums = { count: step, stepsSkipped: 0, learningRate: 0.1, totals: { loss: step } };
  const schedule = scheduleOf(initialState(aPlan(), { uid: '01', runToken: 'a', coordinatorId: 'b', term: 1 }));
  const checkpoint: Checkpoint = { jobDigest: 'sha256:a', state, step, sums, schedule, pauseSeconds: 0, at: 5 };
  const digest = await checkpointStore(blobs).keep(checkpoint, seen);
  return { digest, stage: 0, epoch: 0, step, states: statesIn(checkpoint) };
}

const fileOf = (digest: string): string => path.join(folder, fileNameOf(digest));

it('findCheckpoint returns a stored checkpoint and the unreadable samples recorded in it', async () => {
  const point = await store(7);
  const found = await findCheckpoint(diskBlobStore(folder), [point]);
  assert.deepEqual([found.checkpoint?.step, found.checkpoint?.sums.totals.loss, found.badSamples], [7, 7, seen]);
  assert.deepEqual([found.restorePoints, found.damaged], [[point], []]);
  assert.deepEqual(
    Object.keys(found).sort(),
    ['badSamples', 'checkpoint', 'damaged', 'restorePoints'],
    'nothing of the form of the file, which would spread into what is made of it',
  );
});

it('findCheckpoint returns no checkpoint if none was stored', async () => {
  assert.equal((await findCheckpoint(diskBlobStore(folder), [])).checkpoint, null);
});

it('storing a checkpoint fails if its state blob is missing', async () => {
  const point = await store(7);
  const blobs = diskBlobStore(folder);
  const { checkpoint } = await findCheckpoint(blobs, [point]);
  assert.ok(checkpoint);
  await blobs.remover(checkpoint.state.digest)();
  await assert.rejects(checkpointStore(blobs).keep(checkpoint, []), { code: 'BlobNotFound' });
});

for (const { what, damage, said } of [
  {
    what: 'a corrupt state blob',
    damage: ({ states: [state] }: RestorePoint) => writeFile(fileOf(state ?? ''), 'state'),
    said: /step 9 .*sha256-\w+ .*sha256:\w+.*removed/,
  },
  {
    what: 'a missing state blob',
    damage: ({ states: [state] }: RestorePoint) => rm(fileOf(state ?? '')),
    said: /step 9 .*sha256:\w+ is not in/,
  },
  {
    what: 'a corrupt checkpoint file',
    damage: ({ digest }: RestorePoint) => writeFile(fileOf(digest), '{"kind":'),
    said: /step 9 .* has digest/,
  },
]) {
  it(`loading falls back to the previous checkpoint after ${what}, and fails if there is none`, async () => {
    const [older, newest] = [await store(4), await store(9)];
    await damage(newest);
    const found = await findCheckpoint(diskBlobStore(folder), [newest, older]);
    assert.deepEqual([found.checkpoint?.step, found.restorePoints], [4, [older]]);
    assert.match(found.damaged.join(), said);
    await assert.rejects(findCheckpoint(diskBlobStore(folder), [newest]), { message: /step 9 .*--overwrite/ });
  });
}

it('a checkpoint file with an unsupported format or numerics version is rejected', () => {
  const file = { kind: 'thaw-snapshot', version: 1, numericsVersion: 99 };
  assert.throws(
    () => decodeCheckpoint(JSON.stringify({ ...file, version: 5 }), 'it'),
    /it: found thaw-snapshot version 5; expected thaw-snapshot version 1 to 4/,
  );
  assert.throws(() => decodeCheckpoint(JSON.stringify(file), 'it'), /it: .*numerics version 99\b/);
});

it('loading a file that is not a checkpoint fails instead of falling back to an older checkpoint', async () => {
  const [older, blobs] = [await store(4), diskBlobStore(folder)];
  const other = { ...older, step: 9, digest: await blobs.put('{"kind":"other","version":2}') };
  const message = /step 9: .*other version 2.*thaw-snapshot/;
  await assert.rejects(findCheckpoint(blobs, [other, older]), { code: 'VersionUnknown', message });
});
