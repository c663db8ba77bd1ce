import assert from 'node:assert/strict';
import { it } from 'node:test';
import { capturedWorld } from '../testing/captured-world.ts';
import { sampleNotes } from './sample-notes.ts';

const first = 'a has 44 tokens, more than the model sees: the first 24 were read';

for (const [names, said] of [
  ['a', `${first}\n`],
  ['ab', `${first}; so is 1 more text\n`],
  ['abc', `${first}; so are 2 more texts\n`],
] as const) {
  it(`names the first of ${names.length} texts that are cut off, which is no failure`, () => {
    const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
    const notes = sampleNotes(world);
    const cut = { kind: 'embedded', vector: new Float32Array(), isKept: false, cut: { tokens: 44, read: 24 } } as const;
    for (const name of names) assert.equal(notes.readable([{ name, file: name }], [cut]).length, 1);
    notes.end(names.length);
    assert.deepEqual([world.complaints(), world.status()], [said, 0]);
  });
}
