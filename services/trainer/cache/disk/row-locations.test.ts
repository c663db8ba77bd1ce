import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PackLocation } from './pack-file.ts';
import { rowLocations } from './row-locations.ts';

/** Rows of the samples with these numbers; `salt` distinguishes files. */
function somePlaces(salt: number, ...samples: number[]): Map<string, PackLocation> {
  const location = (sample: number): PackLocation => ({
    offset: 2 ** 33 + sample,
    checksum: Buffer.alloc(16, salt + sample),
  });
  return new Map(samples.map((sample) => [`sample ${sample}`, location(sample)]));
}

test('each row keeps its first location until the row or its file is deleted', () => {
  const locations = rowLocations();
  locations.add('a', somePlaces(0, 1, 2));
  locations.add('b', somePlaces(100, 2, 3, 4, 5, 6));
  assert.equal(locations.size, 6);
  assert.deepEqual(locations.get('sample 2'), { file: 'a', ...somePlaces(0, 2).get('sample 2') });
  assert.deepEqual(locations.get('sample 6'), { file: 'b', ...somePlaces(100, 6).get('sample 6') });
  locations.delete('sample 1');
  locations.deleteFile('b');
  assert.deepEqual([locations.size, locations.has('sample 1'), locations.get('sample 3')], [1, false, undefined]);
  locations.add('b', somePlaces(100, 3));
  locations.deleteFile('b');
  assert.equal(locations.has('sample 3'), false);
});

test('rows keep their locations while many files are added', () => {
  const locations = rowLocations();
  const numbers = [...Array(9).keys()];
  for (const number of numbers) locations.add(`file ${number}`, somePlaces(0, number));
  for (const number of numbers) {
    const sample = `sample ${number}`;
    assert.deepEqual(locations.get(sample), { file: `file ${number}`, ...somePlaces(0, number).get(sample) });
  }
});
