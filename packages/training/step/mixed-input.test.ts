import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { SampleRef } from '../cache/level.ts';
import { computeTwice, sameBytes } from '../probe/determinism.ts';
import { mixedInput } from './mixed-input.ts';

const refs = (...indices: readonly number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));

/** Samples of two bytes, 10 times their number; number 3 cannot be read. Features are the bytes plus 1 and 2. */
function opened() {
  const loaded: string[] = [];
  const input = mixedInput({
    interruptible: (work: Promise<unknown>) => work,
    blockSize: 2,
    grids: [{ height: 1, width: 2, channels: 1 }],
    program: {
      partition: { boundaryFloats: 2 },
      features: (block: Uint8Array) => Float32Array.from(block, (byte, i) => byte + 1 + (i % 2)),
    },
    loadBlock: async (wanted: readonly SampleRef[], following: readonly SampleRef[]) => {
      loaded.push([wanted, following].map((some) => some.map(({ index }) => index)).join(';'));
      if (wanted[0]?.index === 9) throw new Error('disk failed');
      const bytes = new Uint8Array(4);
      for (const [row, { index }] of wanted.entries()) bytes.fill(10 * index, 2 * row, 2 * row + 2);
      return { input: bytes, present: [0, 1].map((row) => wanted[row] !== undefined && wanted[row]?.index !== 3) };
    },
  } as never);
  return { input, loaded };
}

test('pixel-level mixup blends the images before the frozen layers run', async () => {
  const { input, loaded } = opened();
  const mix = { at: 'pixels', share: 0.75, cut: null } as const;
  const partnersOf = (present: readonly boolean[]): Int32Array => {
    assert.deepEqual(present, [true, true, false]);
    return Int32Array.of(1, 0, 2);
  };
  const found = await input.rows(refs(4, 8, 3), { mix, partnersOf, rows: 4, upcoming: refs(5) });
  assert.deepEqual(found.features, Float32Array.of(51, 52, 71, 72, 0, 0, 0, 0));
  assert.deepEqual([found.share, ...found.partners], [0.75, 1, 0, 2]);
  assert.deepEqual(loaded, ['4,8;3', '3;', '5;']);
  const alone = { mix, partnersOf: () => Int32Array.of(0), rows: 1, upcoming: [] };
  assert.deepEqual((await input.rows(refs(5), alone)).features, Float32Array.of(51, 52));
  assert.equal(loaded.length, 3);
});

function rowsOf({ input }: ReturnType<typeof opened>, sample: number, ...upcoming: number[]) {
  const mix = { at: 'pixels', share: 1, cut: null } as const;
  return input.rows(refs(sample), { mix, partnersOf: () => Int32Array.of(0), rows: 1, upcoming: refs(...upcoming) });
}

test('a prefetched micro-batch serves only the next request, and only if that is for the same samples', async () => {
  const mixing = opened();
  await rowsOf(mixing, 0, 1);
  await rowsOf(mixing, 1);
  await rowsOf(mixing, 1, 2);
  await rowsOf(mixing, 4);
  await rowsOf(mixing, 2);
  assert.deepEqual(mixing.loaded, ['0;', '1;', '1;', '2;', '4;', '2;']);
});

test('a failed prefetch rejects the request for that micro-batch, but not requests for others', async () => {
  const mixing = opened();
  await rowsOf(mixing, 0, 9);
  await turn();
  await assert.rejects(rowsOf(mixing, 9), /disk failed/);
  await rowsOf(mixing, 0, 9);
  assert.deepEqual((await rowsOf(mixing, 1)).present, [true]);
});

test('the determinism check fails if one run outputs 0 and the other outputs -0', () => {
  assert.equal(computeTwice('x', () => Float32Array.of(1))[0], 1);
  const zeros = [0, -0];
  const changing = () => Float32Array.of(zeros.pop() as number);
  assert.throws(() => computeTwice('a block', changing), { code: 'EngineUnavailable', message: /a block differs/ });
  assert.ok(!sameBytes(Float32Array.of(1), Float32Array.of(1, 0)));
});
