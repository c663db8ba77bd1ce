import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { globPattern } from './glob.ts';

/** The glob as a regular expression: correct, but very slow with many stars. */
function slowly(glob: string): RegExp {
  const parts = glob.split(/(\*{2,}|\*|\?)/).map((part) => {
    if (part.startsWith('**')) return '.*';
    if (part === '*') return '[^/]*';
    return part === '?' ? '[^/]' : part.replace(/[.+^${}()|[\]\\]/g, '\\$&');
  });
  return new RegExp(`^${parts.join('')}$`);
}

test('a glob matches the same paths as its equivalent regular expression', () => {
  const text = (letters: readonly string[], maxLength: number) =>
    fc.array(fc.constantFrom(...letters), { maxLength }).map((drawn) => drawn.join(''));
  fc.assert(
    fc.property(text(['a', 'b', '/', '*', '**', '?', '.'], 6), text(['a', 'b', '/', '.'], 8), (glob, path) => {
      assert.equal(globPattern(glob).test(path), slowly(glob).test(path));
    }),
    { numRuns: 2000 },
  );
});

test('a glob with many wildcards matches without catastrophic backtracking', () => {
  const path = 'backbone/block5_conv1'.repeat(20);
  assert.equal(globPattern(`${'*'.repeat(32)}x`).test(path), false);
  assert.equal(globPattern(`${'**a'.repeat(40)}x`).test('a'.repeat(400)), false);
  assert.equal(globPattern(`${'*a'.repeat(40)}*`).test('a'.repeat(400)), true);
});
