import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { indexRange, rowRange } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { aLevel, aPack } from '@thaw/common/features/testing/pack-store-contract.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { recordingPacks, removeOwnPacks } from './used-packs.ts';

test("a job's packs are deleted with the last job that has used their rows", async (context) => {
  const folder = await temporaryFolder(context);
  const [root, first, second] = [`${folder}/features`, `${folder}/jobs/a`, `${folder}/jobs/b`];
  for (const out of [first, second]) await mkdir(path.join(out, '.thaw'), { recursive: true });
  const store = packFolder(root, () => 1e9);
  const level = aLevel('a');
  const [own, shared, unrecorded] = [aPack(level, 1), aPack(level, 2), aPack(level, 3)];
  await store.write(level, unrecorded);
  for (const pack of [own, shared]) await recordingPacks(store, first).write(level, pack);
  await recordingPacks(store, second).read(level, [indexRange(level, own.name), rowRange(level, shared.name, 0)]);
  await removeOwnPacks(first, root);
  assert.deepEqual((await store.list(level)).toSorted(), [shared.name, unrecorded.name].sort());
  await rm(first, { recursive: true });
  await removeOwnPacks(second, root);
  assert.deepEqual(await store.list(level), [unrecorded.name]);
});
