import assert from 'node:assert/strict';
import { it } from 'node:test';
import { DigestColumn } from '@thaw/common/data/columns.ts';
import { assertMessages } from '../testing/assert-messages.ts';
import { duplicateIndices, duplicateWarnings, type HashedSample } from './duplicates.ts';

const file = (id: string, sha256 = id): HashedSample => ({ id, label: 'a', sha256 });

it('identical images with different labels cause a single warning', () => {
  const both = [
    file('a/1', 'x'),
    { ...file('b/1', 'x'), label: 'b' },
    { ...file('c/1', 'x'), label: 'c' },
    file('a/2', 'x'),
  ];
  assertMessages(duplicateWarnings(both), [/^1 file is .*one class.*: a\/1 \(a\) = b\/1 \(b\)$/]);
  assert.deepEqual(duplicateWarnings([file('a/1', 'x'), file('a/2', 'x')]), []);
});

it('the warning about duplicates with conflicting labels lists at most three examples', () => {
  const twice = [...'wxyz'].flatMap((id) => [file(id), { ...file(`${id}2`, id), label: 'b' }]);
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
