import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { withoutPauses } from '@thaw/cli/testing/scripted-processes.ts';
import { readRetries } from './read-retries.ts';
import { retry } from './retry.ts';
import { storageFailed } from './storage-failed.ts';
import { ThawError } from './thaw-error.ts';

test('readRetries attempts a failing operation three times, then reports the last error', async (context) => {
  const pauses = withoutPauses(context);
  let attempts = 0;
  const failing = (error: () => unknown) => async () => {
    attempts += 1;
    throw error();
  };
  const blame = { code: 'SourceNotFound', what: 'a.png cannot be read' } as const;
  let stumbles = 2;
  const [plain, named, full, text, late] = await Promise.all([
    retry(
      failing(() => new Error(' stumbled ')),
      readRetries(blame),
    ).catch((thrown: ThawError) => thrown),
    retry(
      failing(() => new ThawError('DataInvalid', 'torn')),
      readRetries(blame),
    ).catch((thrown: ThawError) => thrown),
    retry(
      failing(() => new Error('Cannot allocate memory')),
      readRetries(blame),
    ).catch((thrown: ThawError) => thrown),
    retry(
      failing(() => 'refused'),
      readRetries(blame),
    ).catch((thrown: ThawError) => thrown),
    retry(async () => (stumbles-- > 0 ? Promise.reject(new Error('stumbled')) : 'read'), readRetries(blame)),
  ]);
  assert.equal(attempts, 12);
  assert.deepEqual(pauses, [...Array(5).fill(200), ...Array(5).fill(400)]);
  assert.deepEqual([text.message, text.cause, late], ['a.png cannot be read (3 attempts): refused', 'refused', 'read']);
  assert.deepEqual([plain.code, named.code, full.code], ['SourceNotFound', 'DataInvalid', 'OutOfMemory']);
  assert.match(plain.message, /a\.png cannot be read \(3 attempts\): stumbled$/);
});

const throwing = (error: Error) => () => Promise.reject(error);

for (const [name, work, code] of [
  ['a missing file in a folder named memory-card', () => readFile('memory-card/a.jpg'), 'SourceNotFound'],
  ['a missing file named like an allocation failure', () => readFile('a: out of memory (1).jpg'), 'SourceNotFound'],
  [
    'an error that has "out of memory" only in a path',
    throwing(new Error('Input file is missing: /a/out of memory')),
    'SourceNotFound',
  ],
  ['a quoted "out of memory" label', throwing(new Error('unknown label: "out of memory"')), 'SourceNotFound'],
  ['"out of memory" in user data', throwing(new ThawError('DataInvalid', 'a.csv:3: out of memory')), 'DataInvalid'],
  ['a killed decoder', throwing(new ThawError('OutOfMemory', 'SIGKILL')), 'OutOfMemory'],
  ['ENOMEM', throwing(Object.assign(new Error('spawn ENOMEM'), { code: 'ENOMEM' })), 'OutOfMemory'],
  ['a failed allocation in V8', async () => new ArrayBuffer(2 ** 52), 'OutOfMemory'],
  ['a failed allocation in libvips', throwing(new Error('vips_tracked: out of memory --- size == 9MB')), 'OutOfMemory'],
  ['a failed allocation in libjpeg', throwing(new Error('VipsJpeg: Insufficient memory (case 4)')), 'OutOfMemory'],
  ['a failed allocation in libheif', throwing(new Error('heif: Memory allocation error')), 'OutOfMemory'],
] as const) {
  test(`readRetries classifies ${name} as ${code}`, async (context) => {
    withoutPauses(context);
    await assert.rejects(retry<unknown>(work, readRetries({ code: 'SourceNotFound', what: 'a' })), { code });
  });
}

test('a permanent error is rethrown immediately', async () => {
  let attempts = 0;
  const thrown = new Error('too large');
  const work = async () => {
    attempts += 1;
    throw thrown;
  };
  const isFinal = (found: unknown): boolean => found === thrown;
  await assert.rejects(retry(work, readRetries({ code: 'StorageFailed', what: 'a', isFinal })), thrown);
  assert.equal(attempts, 1);
});

test('a file system error becomes a StorageFailed error that names the operation, path and reason', () => {
  const known = new ThawError('OutOfMemory', 'full');
  assert.equal(storageFailed(known, '/a', 'writing'), known);
  const failed = storageFailed(Object.assign(new Error('odd'), { code: 'EODD' }), '/a/b', 'writing the report');
  assert.equal(failed.code, 'StorageFailed');
  assert.match(failed.message, /writing the report failed at \/a\/b: odd/);
  assert.deepEqual(failed.data, { path: '/a/b', errno: 'EODD' });
});
