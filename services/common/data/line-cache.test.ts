import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { isReadBy } from './earlier-rules.ts';
import { etagStamp } from './etag-stamp.ts';
import { LineCache } from './line-cache.ts';

test('lines are appended in their order, below a folder that is made for them', async (t) => {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'thaw-kept-lines-'));
  t.after(() => rm(folder, { recursive: true }));
  const file = path.join(folder, 'new', 'facts');
  const lines = new LineCache(file);
  const written = async (length: number): Promise<void> => {
    while ((await readFile(file, 'latin1').catch(() => '')).length < length) await setImmediate();
  };
  assert.deepEqual(await lines.read(), ['']);
  for (const line of ['a', 'b', 'c']) lines.add(line);
  await written(6);
  new LineCache(file).add('d');
  await written(8);
  assert.deepEqual(await lines.read(), ['a', 'b', 'c', 'd', '']);
  for (const line of ['e', 'f']) await lines.add(line);
  assert.deepEqual((await lines.read()).slice(4), ['e', 'f', '']);
});

test('a run with an earlier rules version gets the old behavior of that and all later versions', () => {
  assert.deepEqual(
    [isReadBy(2, 1), isReadBy(2, 2), isReadBy(2, 3), isReadBy(3, undefined)],
    [true, true, false, false],
  );
});

test('an ETag that is an MD5 is taken as it is, any other is hashed', () => {
  const md5 = '0123456789abcdef0123456789abcdef';
  assert.equal(etagStamp(`"${md5}"`), md5);
  for (const other of [`"${md5}-2"`, `W/"${md5}"`, md5]) {
    assert.equal(etagStamp(other), createHash('sha256').update(other).digest('hex').slice(0, 32));
  }
});
