import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DigestColumn } from '@thaw/common/data/columns.ts';
import { assertMessages } from '../testing/assert-messages.ts';
import { duplicateIndices, duplicateWarnings, type HashedSample, leakageWarning } from './duplicates.ts';

const file = (id: string, set: HashedSample['set'], sha256 = id): HashedSample => ({
  id,
  label: 'a',
  set,
  sha256,
});

describe('the leakage warning', () => {
  const cases: readonly (readonly [what: string, samples: readonly HashedSample[], said: RegExp | null])[] = [
    ['is absent if there are no duplicates', [file('a', 'train'), file('b', 'test')], null],
    ['is absent for duplicates within one split', [file('a', 'train'), file('b', 'train', 'a')], null],
    [
      'names a test file that duplicates a training file',
      [file('t', 'test', 'a'), file('a', 'train')],
      /^1 file is .*across splits.*: test t = train a$/,
    ],
    [
      'lists three duplicates, validation first, and counts the rest',
      ['v1', 'v2', 't1', 't2', 't3']
        .map((id) => file(id, id.startsWith('v') ? 'validation' : 'test', 'x'))
        .concat([file('a', 'train', 'x')]),
      /^5 files are .*: validation v1 = train a, validation v2 = train a, test t1 = train a, and 2 more$/,
    ],
  ];
  for (const [what, samples, message] of cases) {
    it(what, () => {
      if (message === null) assert.equal(leakageWarning(samples), null);
      else assert.match(leakageWarning(samples) ?? 'nothing', message);
    });
  }
});

it('identical images with different labels cause a single warning, even within one split', () => {
  const both = [
    file('a/1', 'train', 'x'),
    { ...file('b/1', 'train', 'x'), label: 'b' },
    { ...file('c/1', 'train', 'x'), label: 'c' },
    file('a/2', 'train', 'x'),
  ];
  assertMessages(duplicateWarnings(both), [/^1 file is .*one class.*: a\/1 \(a\) = b\/1 \(b\)$/]);
  assert.deepEqual(duplicateWarnings([file('a/1', 'train', 'x'), file('a/2', 'train', 'x')]), []);
});

it('the warning about duplicates with conflicting labels lists at most three examples', () => {
  const twice = [...'wxyz'].flatMap((id) => [file(id, 'train'), { ...file(`${id}2`, 'train', id), label: 'b' }]);
  assert.match(
    duplicateWarnings(twice, 'text').join(),
    /^4 texts .*one class.*: w \(a\) = w2 \(b\), x \(a\) = x2 \(b\), y \(a\) = y2 \(b\), and 1 more$/,
  );
  assert.deepEqual(duplicateWarnings(twice.map((sample, start) => ({ ...sample, timeRange: { start } }))), []);
});

it('two samples count as duplicates only if their entire content hashes match', () => {
  const repeated = (...ends: readonly string[]) => [
    ...duplicateIndices(new DigestColumn(Buffer.from(ends.map((end) => end.padStart(32, '0')).join(''), 'hex'), 32)),
  ];
  assert.deepEqual(repeated('c', 'b', 'a', 'c', 'd', 'a', 'c'), [0, 2, 3, 5, 6]);
  assert.deepEqual([repeated('a', 'b'), repeated('b', 'a'), repeated('a')], [[], [], []]);
});
