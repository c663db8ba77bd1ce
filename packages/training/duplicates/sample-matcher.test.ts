import assert from 'node:assert/strict';
import { it } from 'node:test';
import { alignedMatch } from './sample-matcher.ts';

for (const [what, rows, expected] of [
  ['a clip with a match', [5], 5],
  ['a clip without one', [null], undefined],
  ['a video with half of its windows in order', [null, 9, 3, 11], 9],
  ['a video with one shared window, such as a title', [8, null, null, null], undefined],
  ['a still video whose windows match in any order', [10, 10, 8, 8], undefined],
] as const) {
  it(`${what} is ${expected === undefined ? 'no' : 'a'} near-duplicate`, () => {
    assert.equal(alignedMatch(rows.map((row) => row && { row, likeness: 1 }))?.row, expected);
  });
}
