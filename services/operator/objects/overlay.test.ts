import assert from 'node:assert/strict';
import { it } from 'node:test';
import { overlaid } from './overlay.ts';

const cases: readonly [what: string, base: unknown, over: unknown, expected: unknown][] = [
  ['maps are merged', { a: 1, b: { c: 2 } }, { b: { d: 3 } }, { a: 1, b: { c: 2, d: 3 } }],
  ['null removes a field', { a: 1, b: 2 }, { b: null }, { a: 1 }],
  ['scalars and plain lists are replaced', { a: 1, b: [1, 2] }, { a: { c: 3 }, b: [3] }, { a: { c: 3 }, b: [3] }],
  ['a map replaces null', { a: null }, { a: { b: 1 } }, { a: { b: 1 } }],
  ['a base list of unnamed items is replaced', [{ key: 'a' }, null], [{ name: 'b' }], [{ name: 'b' }]],
  ['a list of unnamed items replaces the base list', [{ name: 'a' }], [null], [null]],
  [
    'lists of unnamed maps are replaced, not merged',
    [{ key: 'a', effect: 'NoExecute' }],
    [{ key: 'b' }],
    [{ key: 'b' }],
  ],
  [
    'named list items are merged by name, and new items are appended',
    { containers: [{ name: 'trainer', image: 'a' }, { name: 'other' }] },
    { containers: [{ name: 'sidecar' }, { name: 'trainer', tty: true }] },
    { containers: [{ name: 'trainer', image: 'a', tty: true }, { name: 'other' }, { name: 'sidecar' }] },
  ],
];

for (const [what, base, over, expected] of cases) {
  it(`in a pod template overlay, ${what}`, () => {
    const before = structuredClone(base);
    assert.deepEqual(overlaid(base, over), expected);
    assert.deepEqual(base, before, 'what the operator makes is left as it is');
  });
}
