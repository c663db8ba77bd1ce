import assert from 'node:assert/strict';
import { test } from 'node:test';
import { roundsOf, roundsPerEpoch } from './rounds.ts';

const bounds = (firstStep: number, lastStep: number, localSteps: number): number[][] =>
  Array.from(roundsOf({ firstStep, lastStep }, localSteps), ({ first, last }) => [first, last]);

test('local SGD rounds have the same boundaries after a resume, and never cross the end of an epoch', () => {
  assert.deepEqual(bounds(11, 20, 4), [[11, 14], [15, 18], [19, 20]]); // biome-ignore format: a table
  assert.deepEqual(bounds(15, 20, 4), bounds(11, 20, 4).slice(1));
  assert.equal(roundsPerEpoch(10, 4), 3);
});

test('an epoch with no remaining steps has no local SGD rounds', () => {
  assert.deepEqual(bounds(21, 20, 4), []);
});
