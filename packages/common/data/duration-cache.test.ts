import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { DurationCache, type FileSeconds } from './duration-cache.ts';

const probeOf = (seconds: FileSeconds) => async () => seconds;

test("a video's duration is probed once, then read from the on-disk cache by later cache instances", async (context) => {
  const folder = await temporaryFolder(context);
  const cache = new DurationCache(folder);
  const found = [cache.of('a', probeOf(3723.45)), cache.of('a', probeOf(1)), cache.of('b', probeOf(2))];
  assert.deepEqual(await Promise.all(found), [3723.45, 3723.45, 2]);
  const other = new DurationCache(folder);
  assert.deepEqual([await other.of('a', probeOf(1)), await other.of('b', probeOf(1))], [3723.45, 2]);
});

test("a video's duration is not cached if the file is unreadable or its content hash is unknown", async (context) => {
  const cache = new DurationCache(await temporaryFolder(context));
  for (const content of ['a', undefined]) {
    assert.equal(await cache.of(content, probeOf('unreadable')), 'unreadable');
    assert.equal(await cache.of(content, probeOf(2)), 2);
  }
  assert.equal(await cache.of(undefined, probeOf(3)), 3);
});
