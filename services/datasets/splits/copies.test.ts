import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DigestColumn } from '@thaw/common/data/columns.ts';
import { copiesWarning, copiesWarnings, type FiledSample, repeatedPlaces } from './copies.ts';

const file = (id: string, set: FiledSample['set'], sha256 = id): FiledSample => ({
  id,
  label: 'a',
  set,
  sha256,
});

describe('files in more than one set', () => {
  const cases: readonly (readonly [what: string, samples: readonly FiledSample[], said: RegExp | null])[] = [
    ['none', [file('a', 'train'), file('b', 'test')], null],
    ['a copy within a set', [file('a', 'train'), file('b', 'train', 'a')], null],
    [
      'one in the test set',
      [file('t', 'test', 'a'), file('a', 'train')],
      /^1 file is in another set too, byte for byte, .*: test t is train a$/,
    ],
    [
      'more than are named, validation first',
      ['v1', 'v2', 't1', 't2', 't3']
        .map((id) => file(id, id.startsWith('v') ? 'validation' : 'test', 'x'))
        .concat([file('a', 'train', 'x')]),
      /^5 files are .*: validation v1 is train a, validation v2 is train a, test t1 is train a, and 2 more$/,
    ],
  ];
  for (const [what, samples, said] of cases) {
    it(what, () => {
      if (said === null) assert.equal(copiesWarning(samples), null);
      else assert.match(copiesWarning(samples) ?? 'nothing', said);
    });
  }
});

it('a picture with two labels is said once, wherever it lies', () => {
  const both = [
    file('a/1', 'train', 'x'),
    { ...file('b/1', 'train', 'x'), label: 'b' },
    { ...file('c/1', 'train', 'x'), label: 'c' },
    file('a/2', 'train', 'x'),
  ];
  assert.deepEqual(copiesWarnings(both), [
    '1 file is in more than one class, byte for byte, so that one label or the other is wrong: a/1 (a) is b/1 (b)',
  ]);
  assert.deepEqual(copiesWarnings([file('a/1', 'train', 'x'), file('a/2', 'train', 'x')]), []);
});

it('three samples with two labels are named, and stretches of one file may differ in theirs', () => {
  const twice = [...'wxyz'].flatMap((id) => [file(id, 'train'), { ...file(`${id}2`, 'train', id), label: 'b' }]);
  assert.match(
    copiesWarnings(twice, 'text').join(),
    /^4 texts are in more than one class, .*: w \(a\) is w2 \(b\), x \(a\) is x2 \(b\), y \(a\) is y2 \(b\), and 1 more$/,
  );
  assert.deepEqual(copiesWarnings(twice.map((sample, start) => ({ ...sample, stretch: { start } }))), []);
});

it('finds the places of all samples whose digest another one has, to its last digit', () => {
  const repeated = (...ends: readonly string[]) => [
    ...repeatedPlaces(new DigestColumn(Buffer.from(ends.map((end) => end.padStart(32, '0')).join(''), 'hex'), 32)),
  ];
  assert.deepEqual(repeated('c', 'b', 'a', 'c', 'd', 'a', 'c'), [0, 2, 3, 5, 6]);
  assert.deepEqual([repeated('a', 'b'), repeated('b', 'a'), repeated('a')], [[], [], []]);
});
