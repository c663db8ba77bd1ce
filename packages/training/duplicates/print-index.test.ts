import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { pixelPrint, printBytesOf } from '@thaw/tasks/evaluation/pixel-print.ts';
import { PrintIndex } from './print-index.ts';

const [frames, side] = [8, 24];
const shape = [frames, side, side, 3];
const streamOf = (key: string) => keyedStream(0, 'example', key);

/** A square moves through a scene of random tiles, on a path that depends on `take`. */
function aClip(scene: number, take: number, { noise = 0, gain = 1, isFlipped = false, pan = 0 } = {}) {
  const [tiles, path, grain] = [streamOf(`scene ${scene}`), streamOf(`take ${take}`), streamOf('noise')];
  const levels = Array.from({ length: 3 * 36 }, () => tiles.below(160));
  const corners = Array.from({ length: frames }, () => [path.below(side - 4), path.below(side - 4)]);
  const pixels = new Uint8ClampedArray(frames * side * side * 3).map((_, i) => {
    const [column, y, frame] = [
      Math.floor(i / 3) % side,
      Math.floor(i / 3 / side) % side,
      Math.floor(i / 3 / side ** 2),
    ];
    const [x, [left = 0, top = 0]] = [isFlipped ? side - 1 - column : (column + pan) % side, corners[frame] ?? []];
    const isSquare = x >= left && x < left + 4 && y >= top && y < top + 4;
    return (
      gain * (isSquare ? 220 : Number(levels[3 * (6 * (y >> 2) + (x >> 2)) + (i % 3)])) +
      noise * (grain.uniform() - 0.5)
    );
  });
  return pixelPrint(new Uint8Array(pixels), shape);
}

function indexOf(prints: Int8Array[], labels?: number[]) {
  const all = Int8Array.from(prints.flatMap((print) => [...print]));
  return new PrintIndex(all, { printBytes: printBytesOf(shape), labels });
}

const numbers = (length: number) => Array.from({ length }, (_, i) => i);
const ofScenes = numbers(200).map((i) => aClip(i, i));
const ofOneCamera = numbers(200).map((i) => aClip(0, i));
const labels = numbers(200).map((i) => i % 4);

for (const [what, prints, sceneOf] of [
  ['many scenes', ofScenes, (row: number) => row],
  ['one fixed camera', ofOneCamera, () => 0],
] as const) {
  it(`noisy, darker and flipped copies are found among the clips of ${what}`, () => {
    const index = indexOf(prints, labels);
    for (const change of [{ noise: 4 }, { gain: 0.7 }, { isFlipped: true }])
      for (const row of [0, 77, 199]) assert.equal(index.find(aClip(sceneOf(row), row, change))?.row, row);
  });

  it(`new clips of ${what} are no near-duplicates`, () => {
    const index = indexOf(prints, labels);
    for (const row of numbers(40)) assert.equal(index.find(aClip(sceneOf(200 + row), 200 + row)), null);
  });
}

it("another part of a training clip's recording matches", () => {
  const other = aClip(7, 1000);
  assert.equal(indexOf(ofScenes, labels).find(other)?.row, 7);
});

it('a recording matches after the camera has moved', () => {
  assert.equal(indexOf(ofScenes, labels).find(aClip(7, 1000, { pan: 8 }))?.row, 7);
});

it('a scene that fills its class, or that has several labels, is no leak', () => {
  const byClass = numbers(12).map((i) => aClip(i % 3, i));
  for (const labelOf of [(i: number) => i % 3, (i: number) => i % 2])
    assert.equal(indexOf(byClass, numbers(12).map(labelOf)).find(aClip(1, 1000)), null);
});

it('boxes on a flat background match neither their mirror images nor their neighbors', () => {
  const aBox = (left: number) => {
    const isInside = (i: number) => Math.abs((Math.floor(i / 3) % side) - left - 3) <= 3;
    return pixelPrint(
      new Uint8Array(frames * side * side * 3).map((_, i) => (isInside(i) ? 200 : 20)),
      shape,
    );
  };
  const index = indexOf([0, 2, 4, 6, 8, 10].map(aBox), [0, 0, 0, 0, 0, 0]);
  assert.deepEqual(
    [1, 17, 4].map((left) => index.find(aBox(left))?.row),
    [undefined, undefined, 2],
  );
});

it('blank and unreadable samples match nothing', () => {
  const blank = pixelPrint(new Uint8Array(frames * side * side * 3).fill(90), shape);
  assert.equal(indexOf([blank, ...ofScenes]).find(blank), null);
  assert.equal(indexOf([blank, blank]).find(aClip(0, 0)), null);
});
