import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { tensorLayout } from './tensor-layout.ts';

test('tensor names are sorted by UTF-8 bytes, not by UTF-16 code units', () => {
  const names = fc.string({
    unit: fc.constantFrom('a', 'b', '/', 'é', '\uFF01', '🙂', '🙃', '\u{10FFFF}'),
    maxLength: 4,
  });
  fc.assert(
    fc.property(names, names, (a, b) => {
      assert.equal(Math.sign(compareNames(a, b)), Buffer.compare(Buffer.from(a), Buffer.from(b)));
    }),
  );
});

test('tensors are laid out in a flat buffer in name order, without gaps', () => {
  const [kernel, bias, upper] = [{ name: 'a/kernel', shape: [2, 3] }, { name: 'a/bias', shape: [3] }, { name: 'B/gamma', shape: [4] }]; // biome-ignore format: a table
  assert.deepEqual(tensorLayout([kernel, bias, upper]), {
    entries: [
      { ...upper, offset: 0, length: 4 },
      { ...bias, offset: 4, length: 3 },
      { ...kernel, offset: 7, length: 6 },
    ],
    length: 13,
  });
});
