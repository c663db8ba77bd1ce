import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PackLocation } from './pack-file.ts';
import { rowLocations } from './row-locations.ts';

/** Rows of the samples with these numbers; `salt` distinguishes files. */
function somePlaces(salt: number, ...samples: number[]): Map<string, PackLocation> {
  const place = (sample: number): PackLocation => ({
    offset: 2 ** 33 + sample,
    checksum: Buffer.alloc(16, salt + sample),
  });
  return new Map(samples.map((sample) => [`sample ${sample}`, place(sample)]));
}

test('each row keeps its first location until the row or its file is deleted', () => {
  const places = rowLocations();
  places.add('a', somePlaces(0, 1, 2));
  places.add('b', somePlaces(100, 2, 3, 4, 5, 6));
  assert.equal(places.size, 6);
  assert.deepEqual(places.get('sample 2'), { file: 'a', ...somePlaces(0, 2).get('sample 2') });
  assert.deepEqual(places.get('sample 6'), { file: 'b', ...somePlaces(100, 6).get('sample 6') });
  places.delete('sample 1');
  places.deleteFile('b');
  assert.deepEqual([places.size, places.has('sample 1'), places.get('sample 3')], [1, false, undefined]);
  places.add('b', somePlaces(100, 3));
  places.deleteFile('b');
  assert.equal(places.has('sample 3'), false);
});

test('rows keep their locations while many files are added', () => {
  const places = rowLocations();
  const numbers = [...Array(9).keys()];
  for (const number of numbers) places.add(`file ${number}`, somePlaces(0, number));
  for (const number of numbers) {
    const sample = `sample ${number}`;
    assert.deepEqual(places.get(sample), { file: `file ${number}`, ...somePlaces(0, number).get(sample) });
  }
});
