import assert from 'node:assert/strict';
import { it } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { sampleNotes } from './sample-notes.ts';

for (const [names, said] of [
  ['a', /^a has 44 tokens .* 24\n$/],
  ['ab', /^a has 44 tokens .* 24; 1 more text was /],
  ['abc', /^a has 44 tokens .* 24; 2 more texts were /],
] as const) {
  it(`thaw embed prints a single warning for ${names.length} truncated text(s), naming the first text`, () => {
    const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
    const notes = sampleNotes(world);
    const cut = { kind: 'embedded', vector: new Float32Array(), isKept: false, cut: { tokens: 44, read: 24 } } as const;
    for (const name of names) assert.equal(notes.readable([{ name, file: name }], [cut]).length, 1);
    notes.end(names.length);
    assert.equal(world.status(), 0);
    assert.match(world.stderrText(), said);
  });
}
