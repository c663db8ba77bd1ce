import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Regions } from '../data/regions.ts';
import { aboutRegions, regionsAbout } from './kept-regions.ts';

const found = (count: number): Regions => ({
  kind: 'boxes',
  width: 448,
  height: 336,
  boxes: Array.from({ length: count }, (_, i) => ({ label: i, edges: [i, 2, i + 0.5, 300], isIgnored: false })),
});

test('regions travel as numbers that a message holds exactly', () => {
  for (const count of [0, 1, 2, 3, 50]) {
    const about = aboutRegions(found(count));
    assert.ok(Object.values(about).every(Number.isSafeInteger));
    assert.deepEqual(regionsAbout(JSON.parse(JSON.stringify(about))), found(count));
  }
});

test('more than a message has room for is left out, and so is what never was there', () => {
  assert.deepEqual(aboutRegions(found(500)), {});
  assert.equal(regionsAbout({}), null);
  assert.equal(regionsAbout({ bytes: 1e12 }), null);
});

test('of objects whose outlines have no room, the boxes are kept', () => {
  const box = { label: 1, edges: [0, 0, 100, 100], isIgnored: false } as const;
  const outline = { height: 100, borders: Array.from({ length: 4000 }, (_, i) => i) };
  const regions = { kind: 'boxes', width: 100, height: 100, boxes: [box] } as const;
  assert.deepEqual(regionsAbout(aboutRegions({ ...regions, boxes: [{ ...box, outline }] })), regions);
});
