import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestOf } from './digest.ts';
import { DigestCache } from './digest-cache.ts';

test('a cached digest is not recomputed, even after the cache is reopened', async (context) => {
  const cacheDirectory = path.join(await temporaryFolder(context), 'new');
  const opened = (scope: object = {}) => new DigestCache({ cacheDirectory, name: 'a', scope });
  let made = 0;
  const find = (findings: DigestCache, file: string) => findings.once({ file }, () => digestOf(String(++made)));
  const first = opened();
  assert.deepEqual(
    [find(first, 'x'), find(first, 'x'), find(first, 'y'), find(opened(), 'y'), find(opened({ engine: 1 }), 'x')],
    ['1', '1', '2', '2', '3'].map(digestOf),
  );
});

test('a read-only digest cache stores entries only in memory', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const findings = new DigestCache({ cacheDirectory, name: 'a', keeps: false });
  const found = ['1', '2'].map((text) => findings.once({}, () => digestOf(text)));
  assert.deepEqual([found, await readdir(cacheDirectory)], [['1', '1'].map(digestOf), []]);
});
