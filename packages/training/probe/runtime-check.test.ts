import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SampleRef } from '../cache/level.ts';
import type { JobContext } from '../stage/job-context.ts';
import { smallGraph } from '../testing/small-model.ts';
import { checkRuntime, samplesOfOtherFormats } from './runtime-check.ts';

/** The checked block contains only the first sample. */
function aContext(ids: readonly string[], layerDecay = 1): JobContext {
  const job = { train: { seed: 1 }, stages: [{ layerDecay }] };
  const manifest = { sets: { train: { ids } } };
  return { job, graph: smallGraph(4), manifest, shards: [Uint32Array.of(0)] } as unknown as JobContext;
}

const decodingTo = (value: number) => async (refs: readonly SampleRef[]) => ({
  input: new Uint8Array(refs.length).fill(value),
  present: refs.map(() => true),
});

test('the runtime fingerprint decodes one sample of each additional file format in the dataset', () => {
  const ids = ['a.jpg', 'b.JPG', 'c.webp', 'd.webp', 'e.mp4#3', 'row 7', 'version 1.25'];
  assert.deepEqual(
    samplesOfOtherFormats(aContext(ids)).map(({ index }) => ids[index]),
    ['c.webp', 'e.mp4#3'],
  );
});

test('the runtime fingerprint changes if a WebP image in a mixed dataset decodes to different pixels', async () => {
  const mixed = aContext(['a.jpg', 'b.webp']);
  assert.notEqual(await checkRuntime(mixed, decodingTo(1)), await checkRuntime(mixed, decodingTo(2)));
});

for (const name of ['cos', 'sin', 'log', 'exp', 'hypot'] as const) {
  test(`the runtime fingerprint changes if Math.${name} differs in its last bit`, async (context) => {
    const check = () => checkRuntime(aContext(['a.jpg']), () => assert.fail('no sample is needed'));
    const [before, original] = [await check(), Math[name] as (...args: number[]) => number];
    assert.equal(await check(), before);
    context.mock.method(Math, name, (...args: number[]) => original(...args) * (1 + Number.EPSILON));
    assert.notEqual(await check(), before);
  });
}
