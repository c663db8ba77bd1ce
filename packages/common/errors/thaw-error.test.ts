import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { it } from 'node:test';
import { assertNever, invariant, ThawError, toThawError } from './thaw-error.ts';

const messageOf = (text: string): string => new ThawError('DataInvalid', text).message;

it('a huge error message is truncated to its start and end', () => {
  const message = messageOf(`s.csv:3: found "${'x'.repeat(20e6)}"; expected a file`);
  assert.match(message, /^s\.csv:3: found "x+ … \(1999\d+ characters omitted\) … x+"; expected a file$/);
  assert.ok(message.length < 5000);
});

it('an error line over 4000 characters is shortened, with a count of the omitted characters', () => {
  const [begin, end] = ['a'.repeat(2000), 'z'.repeat(2000)];
  assert.equal(
    messageOf(`${begin}${end}\n${begin}1234567${end}`),
    `${begin}${end}\n${begin} … (7 characters omitted) … ${end}`,
  );
});

it('an error message with very many lines is truncated, and a short message is unchanged', () => {
  assert.ok(messageOf('a line\n'.repeat(100_000)).length < 65_000);
  const usual = 'job.yaml:3:1: found nothing\njob.yaml:4:1: found less';
  assert.equal(messageOf(usual), usual);
});

it('an unwritable folder is classified as a StorageFailed error, not as Internal', async () => {
  const thrown = await mkdir('/dev/null/cache', { recursive: true }).catch((cause: unknown) => cause);
  const { code, message, cause } = toThawError(thrown);
  assert.deepEqual([code, cause], ['StorageFailed', thrown]);
  assert.match(message, / \/dev\/null\/cache: .*not a folder/);
  assert.equal(toThawError(new TypeError('x is not a function')).code, 'Internal');
});

it('an error is retryable if its code denotes a transient failure', () => {
  const codes = ['CoordinatorLost', 'JobInvalid'] as const;
  assert.deepEqual(
    codes.map((code) => new ThawError(code, '').retryable),
    [true, false],
  );
});

it('toThawError wraps a thrown value with the requested code, and keeps the value as the cause', () => {
  for (const thrown of [new RangeError('too far'), 'too far']) {
    const { name, message, cause, data } = toThawError(thrown, 'ModelInvalid');
    assert.deepEqual([name, message, cause, data], ['ThawError(ModelInvalid)', 'too far', thrown, {}]);
  }
  const known = new ThawError('DataInvalid', 'torn');
  assert.equal(toThawError(known, 'ModelInvalid'), known);
  assert.equal('cause' in known, false);
});

it('assertNever and a failed invariant check throw errors with the code Internal', () => {
  assert.throws(() => assertNever({ kind: 'odd' } as never, 'layer'), {
    code: 'Internal',
    message: 'unexpected layer: {"kind":"odd"}',
  });
  assert.throws(() => invariant(false, 'steps rise'), { code: 'Internal', message: 'invariant broken: steps rise' });
});
