import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tinyGraph } from '../../../test/support/fixtures/tiny-graph.ts';
import {
  boundariesOfOtherJobs,
  isCachedEarlier,
  needsInputAgain,
  prefixComputes,
  stageCuts,
  upcomingBoundaries,
} from './feature-levels.ts';

const graph = tinyGraph();
const head = ['head/**'];
const lastOne = ['head/**', 'last(1)'];
const lastTwo = ['head/**', 'last(2)'];
const whole = ['**'];

interface Case {
  readonly what: string;
  readonly stages: readonly (readonly string[])[];
  /** For each stage, the stages whose boundaries its pass stores. */
  readonly toCome: readonly (readonly number[])[];
  readonly pixels: readonly boolean[];
  /** Whether the boundary of each stage is stored when the stage begins. */
  readonly stored: readonly boolean[];
}

const cases: readonly Case[] = [
  {
    what: 'top-down unfreezing caches every boundary in the first pass',
    stages: [head, lastOne, lastTwo],
    toCome: [[1, 2], [2], []],
    pixels: [false, false, false],
    stored: [false, true, true],
  },
  {
    what: 'a stage that trains everything starts from pixels, always',
    stages: [head, lastOne, whole],
    toCome: [[1], [], []],
    pixels: [true, true, true],
    stored: [false, true, false],
  },
  {
    what: "a stage that refreezes layers continues from the previous stage's cached features",
    stages: [lastTwo, head],
    toCome: [[], []],
    pixels: [false, false],
    stored: [false, false],
  },
  {
    what: 'features are not cached ahead if an intermediate stage trains their layers',
    stages: [head, lastTwo, lastOne],
    toCome: [[1], [], []],
    pixels: [false, false, false],
    stored: [false, true, false],
  },
  {
    what: 'two stages with the same boundary share their cached features',
    stages: [head, head],
    toCome: [[], []],
    pixels: [false, false],
    stored: [false, true],
  },
  {
    what: 'a full fine-tuning stage invalidates all earlier cached features',
    stages: [head, whole, head],
    toCome: [[], [], []],
    pixels: [true, true, false],
    stored: [false, false, false],
  },
  {
    what: 'a boundary shared by two later stages is cached once',
    stages: [head, lastOne, lastOne],
    toCome: [[1], [], []],
    pixels: [false, false, false],
    stored: [false, true, true],
  },
  {
    what: 'features cached after a full fine-tuning stage are reused by later stages',
    stages: [whole, head, head, lastOne],
    toCome: [[], [3], [3], []],
    pixels: [true, false, false, false],
    stored: [false, false, true, true],
  },
];

for (const { what, stages, toCome, pixels, stored } of cases) {
  test(what, () => {
    const cuts = stageCuts(
      graph,
      stages.map((select) => ({ select, batchNorm: 'frozen' })),
    );
    for (const index of stages.keys()) {
      const wanted = toCome[index]?.map((later) => cuts[later]?.partition.boundary);
      assert.deepEqual(
        upcomingBoundaries(cuts, index).map(({ boundary }) => boundary),
        wanted,
        `stage ${index}`,
      );
      assert.equal(isCachedEarlier(cuts, index), stored[index], `stored before stage ${index}`);
      assert.equal(needsInputAgain(cuts, index), pixels[index], `pixels after stage ${index}`);
    }
  });
}

test('features for a later stage are not cached in advance if that stage recalibrates batch norm', () => {
  const stages = [head, lastOne, lastTwo].map((select, i) => ({ select, batchNorm: i === 1 ? 'adapt' : 'frozen' }));
  const cuts = stageCuts(graph, stages as unknown as Parameters<typeof stageCuts>[1]);
  assert.deepEqual(upcomingBoundaries(cuts, 0), []);
  assert.equal(upcomingBoundaries(cuts, 1).length, 1);
});

test('feature extraction can also cache features for other jobs that will unfreeze more blocks', () => {
  const [ofHead, ofOne, ofTwo] = stageCuts(
    graph,
    [head, lastOne, lastTwo].map((select) => ({ select, batchNorm: 'frozen' as const })),
  ).map(({ partition }) => partition);
  assert.ok(ofHead && ofOne && ofTwo);
  const found = (own: typeof ofHead) =>
    boundariesOfOtherJobs(graph, own, [head, lastOne, ['last(99)'], lastTwo, lastTwo, whole]).map(
      ({ boundary }) => boundary,
    );
  assert.deepEqual(found(ofHead), [ofOne.boundary, ofTwo.boundary]);
  assert.deepEqual(found(ofOne), [ofTwo.boundary]);
});

test('the raw inputs are needed again if a later stage recalibrates batch norm statistics', () => {
  for (const [adapting, stored, pixels] of [
    [0, [false, true, true], [false, false, false]],
    [1, [false, false, true], [true, false, false]],
    [2, [false, true, false], [true, true, false]],
  ] as const) {
    const cuts = stageCuts(
      graph,
      [head, lastOne, lastTwo].map((select, i) => ({ select, batchNorm: i === adapting ? 'adapt' : 'frozen' })),
    );
    assert.deepEqual(
      cuts.map((_, index) => isCachedEarlier(cuts, index)),
      stored,
    );
    assert.deepEqual(
      cuts.map((_, index) => needsInputAgain(cuts, index)),
      pixels,
    );
  }
});

test('feature extraction has nothing to compute if a model has no frozen layers', () => {
  const crossing = (...prefix: string[]) => prefixComputes({ prefix, boundary: prefix, suffix: [], boundaryFloats: 1 });
  assert.deepEqual([crossing('input'), crossing('input', 'tokens')], [false, true]);
});
