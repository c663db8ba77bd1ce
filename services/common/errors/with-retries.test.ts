import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutPauses } from '../../cli/testing/scripted-processes.ts';
import { storageFailed } from './storage-failed.ts';
import { ThawError } from './thaw-error.ts';
import { withRetries } from './with-retries.ts';

test('what fails by chance is tried three times in all, and the last reason is said', async (context) => {
  const pauses = withoutPauses(context);
  let attempts = 0;
  const failing = (error: () => unknown) => async () => {
    attempts += 1;
    throw error();
  };
  const blame = { code: 'SourceNotFound', what: 'a.png cannot be read' } as const;
  let stumbles = 2;
  const [plain, named, full, text, late] = await Promise.all([
    withRetries(
      blame,
      failing(() => new Error(' stumbled ')),
    ).catch((thrown: ThawError) => thrown),
    withRetries(
      blame,
      failing(() => new ThawError('DataInvalid', 'torn')),
    ).catch((thrown: ThawError) => thrown),
    withRetries(
      blame,
      failing(() => new Error('Cannot allocate memory')),
    ).catch((thrown: ThawError) => thrown),
    withRetries(
      blame,
      failing(() => 'refused'),
    ).catch((thrown: ThawError) => thrown),
    withRetries(blame, async () => (stumbles-- > 0 ? Promise.reject(new Error('stumbled')) : 'read')),
  ]);
  assert.equal(attempts, 12);
  assert.deepEqual(pauses, [...Array(5).fill(200), ...Array(5).fill(400)]);
  assert.deepEqual([text.message, text.cause, late], ['a.png cannot be read (3 attempts): refused', 'refused', 'read']);
  assert.deepEqual([plain.code, named.code, full.code], ['SourceNotFound', 'DataInvalid', 'OutOfMemory']);
  assert.match(plain.message, /a\.png cannot be read \(3 attempts\): stumbled$/);
});

test('what would fail in the same way again is thrown as it is, at once', async () => {
  let attempts = 0;
  const thrown = new Error('too large');
  const work = async () => {
    attempts += 1;
    throw thrown;
  };
  const isFinal = (found: unknown): boolean => found === thrown;
  await assert.rejects(withRetries({ code: 'StorageFailed', what: 'a', isFinal }, work), thrown);
  assert.equal(attempts, 1);
});

test('an error of the catalogue stays as it is, another says what failed, where and why', () => {
  const known = new ThawError('OutOfMemory', 'full');
  assert.equal(storageFailed(known, '/a', 'writing'), known);
  const failed = storageFailed(Object.assign(new Error('odd'), { code: 'EODD' }), '/a/b', 'writing the report');
  assert.equal(failed.code, 'StorageFailed');
  assert.match(failed.message, /writing the report failed at \/a\/b: odd/);
  assert.deepEqual(failed.data, { path: '/a/b', errno: 'EODD' });
});
