// The unfreezing order of blocks: when it is measured, how it is cached, and how later stages receive it.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { rankedBlocksMax } from '@thaw/graph/stages/ranked.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { aPlan, aStage, incarnationOf, JobDriver, someNorms } from '../../testing/builders.ts';
import { directiveMessage } from '../membership/directive.ts';
import { normsProblem, rankBlocks } from './ranking.ts';
import { stageKey } from './stage-key.ts';

const facts = (digit: string): string => `sha256:${digit.repeat(64)}`;
const stages = [
  aStage({ facts: facts('a') }),
  aStage({ name: 'one', facts: facts('b'), onEnter: 'restoreBest', ranked: 1 }),
  aStage({ name: 'two', facts: facts('c'), onEnter: 'continue', ranked: 2 }),
];
const plan = aPlan({ stages });
const stateOf = (epoch: number): string => `sha256:${epoch.toString(16).padStart(64, 'e')}`;

describe('the ranking of blocks for unfreezing', () => {
  for (const [what, norms, order] of [
    [
      'the largest gradient-to-weight ratio first',
      [
        ['a', 1, 4],
        ['b', 1, 2],
        ['c', 4, 4],
      ],
      'cba',
    ],
    [
      'tied blocks in their reported order, nearest to the output first',
      [
        ['a', 1, 2],
        ['b', 3, 1],
        ['c', 2, 4],
      ],
      'bac',
    ],
    [
      'a block with a zero weight norm last',
      [
        ['a', 5, 0],
        ['b', 0.1, 9],
      ],
      'ba',
    ],
    [
      'a block with a zero gradient last',
      [
        ['a', 0, 1],
        ['b', 0.1, 9],
      ],
      'ba',
    ],
  ] as const) {
    it(`puts ${what}`, () => {
      const blocks = norms.map(([block, gradient, weights]) => ({ block, gradient, weights }));
      const ranked = rankBlocks({ count: 8, blocks });
      assert.equal(ranked.blocks.map(({ block }) => block).join(''), order);
      assert.equal(ranked.samples, 8);
    });
  }

  it('sorts all blocks by descending gradient-to-weight ratio, independent of the gradient scale', () => {
    const norm = fc.double({ min: 0, max: 1e3, noNaN: true });
    const norms = fc.array(fc.record({ gradient: norm, weights: norm }), { minLength: 1, maxLength: 20 });
    fc.assert(
      fc.property(norms, (measured) => {
        const blocks = measured.map((one, i) => ({ block: `block ${i}`, ...one }));
        const ranked = rankBlocks({ count: 1, blocks }).blocks;
        assert.deepEqual(new Set(ranked.map(({ block }) => block)), new Set(blocks.map(({ block }) => block)));
        for (const [i, { ratio }] of ranked.entries()) assert.ok(i === 0 || ratio <= (ranked[i - 1]?.ratio ?? 0));
        const twice = blocks.map((one) => ({ ...one, gradient: one.gradient * 2 }));
        const order = (all: typeof ranked) => all.map(({ block }) => block);
        assert.deepEqual(order(rankBlocks({ count: 1, blocks: twice }).blocks), order(ranked));
      }),
    );
  });
});

const aBlock = (i: number) => ({
  block: `block_${i}_of_a_long_name_such_as_networks_have_them`,
  gradient: 1 / 3,
  weights: i + 1,
});

it('a trainer may report a zero gradient norm for a block, but not an infinite one', () => {
  const blocks = Array.from({ length: rankedBlocksMax }, (_, i) => ({ ...aBlock(i), gradient: 0 }));
  assert.equal(normsProblem({ count: 1, blocks }), null);
  const infinite = [{ block: 'a', gradient: Number.POSITIVE_INFINITY, weights: 1 }];
  assertMatches(normsProblem({ count: 1, blocks: infinite }), / a: Infinity and 1$/);
});

/** Plays a job up to the measurement. The best epoch of its first stage is the first one. */
function measured(kept?: JobDriver['cachedStages']): JobDriver {
  const play = new JobDriver(plan, kept?.() ?? []).gather(2);
  while (play.kind() !== 'rankBlocks') play.reportAll([6, 5]);
  return play;
}

describe('a job that unfreezes blocks by gradient-to-weight ratio', () => {
  it('ranks the blocks once, with the best weights of the preceding stage', () => {
    const play = measured();
    assert.deepEqual(play.work('rankBlocks'), { kind: 'rankBlocks', restoreDigest: stateOf(0) });
    assert.deepEqual(directiveMessage(play.state)?.rankedBlocks, []);
    play.runToEnd([6, 5]);
    assert.equal(play.kinds().filter((kind) => kind === 'blocksRanked').length, 1);
    const told = play.state.outbox.find(({ entry }) => entry.kind === 'blocksRanked')?.entry;
    assert.deepEqual(told, {
      kind: 'blocksRanked',
      stage: 0,
      samples: 64,
      blocks: [
        { block: 'middle', gradient: 0.3, weights: 1, ratio: 0.3 },
        { block: 'first', gradient: 0.4, weights: 2, ratio: 0.2 },
        { block: 'last', gradient: 0.2, weights: 2, ratio: 0.1 },
      ],
    });
  });

  it('tells the trainers the unfreezing order in every command once the order is known', () => {
    const play = measured().reportAll();
    assert.equal(play.kind(), 'train');
    for (; play.kind() !== 'finish'; play.reportAll([6, 5])) {
      assert.deepEqual(directiveMessage(play.state)?.rankedBlocks, ['middle', 'first', 'last']);
    }
  });

  for (const [onEnter, epoch] of [
    ['restoreBest', 0],
    ['continue', 1],
  ] as const) {
    it(`still honors onEnter: ${onEnter} when choosing the starting weights of the next stage`, () => {
      const [head, one] = stages as [(typeof stages)[0], (typeof stages)[0]];
      for (const script of [
        [6, 5],
        [5, 6],
      ]) {
        const play = new JobDriver(aPlan({ stages: [head, { ...one, onEnter }] })).gather(2);
        while (play.kind() !== 'rankBlocks') play.reportAll(script);
        const best = script[0] === 6 ? 0 : 1;
        assert.equal(play.work('rankBlocks').restoreDigest, best === 1 ? '' : stateOf(0));
        play.reportAll();
        assert.equal(play.work('train').train.restoreDigest, stateOf(onEnter === 'restoreBest' ? best : epoch));
      }
    });
  }

  it('caches a stage under a different key if its blocks were unfrozen in a different order', () => {
    const play = measured().runToEnd([6, 5]);
    const { state } = play;
    const [first] = state.stages;
    const ranking = first?.ranking;
    const swapped = { ...first, ranking: { samples: 64, blocks: [...(ranking?.blocks ?? [])].reverse() } };
    const other = { ...state, stages: [swapped, ...state.stages.slice(1)] } as typeof state;
    for (const [stage, isRanked] of [false, true, true].entries()) {
      const same = stageKey(other, stage, null) === stageKey(state, stage, null);
      assert.equal(same, !isRanked, `stage ${stage}`);
    }
  });

  it('fails if trainers measure different gradient or weight norms, and names the trainers', () => {
    const play = measured();
    const [block, ...others] = someNorms().blocks;
    for (const [from, report] of play.reports()) {
      const blocks = [{ ...block, gradient: from === incarnationOf(1) ? 0.21 : 0.2 }, ...others];
      play.dispatch({ kind: 'report', from, report: { ...report, ranked: { count: 64, blocks } } as typeof report });
    }
    assert.equal(play.state.failure?.code, 'StateDiverged');
    assert.match(play.state.failure?.message ?? '', /^trainer-1 and trainer-0 .*norms/);
  });

  for (const [ranked, said] of [
    [null, /expected ranked/],
    [{ count: 64, blocks: [] }, /0 blocks on 64 samples/],
    [
      { count: 8, blocks: Array.from({ length: rankedBlocksMax + 1 }, (_, i) => aBlock(i)) },
      /measured 257 blocks; at most 256 are ranked/,
    ],
    [{ count: 0, blocks: someNorms().blocks }, /3 blocks on 0 samples/],
    [{ count: 1, blocks: [{ block: 'a', gradient: Number.NaN, weights: 1 }] }, / a: NaN and 1/],
    [{ count: 1, blocks: [{ block: 'a', gradient: 1, weights: -1 }] }, / a: 1 and -1/],
  ] as const) {
    it(`fails on an invalid block ranking report, with an error that matches ${String(said)}`, () => {
      const play = measured();
      for (const [from, report] of play.reports()) {
        play.dispatch({ kind: 'report', from, report: { ...report, ranked } as typeof report });
      }
      assert.equal(play.state.failure?.code, 'ProtocolViolation');
      assert.match(play.state.failure?.message ?? '', said);
    });
  }
});

describe('a job whose block unfreezing order was computed by an earlier run', () => {
  const fresh = measured().runToEnd([6, 5]);
  const kept = fresh.cachedStages();
  const keysOf = ({ state }: JobDriver): string[] => state.stages.map(({ key }) => key);

  it('reuses the cached stages together with the cached unfreezing order', () => {
    const again = new JobDriver(plan, kept).gather(2);
    assert.equal(again.work('evaluate').split, 'test');
    assert.equal(again.kinds().filter((kind) => kind === 'stageReused').length, 3);
    assert.deepEqual(keysOf(again), keysOf(fresh));
    assert.deepEqual(again.state.stages[0]?.ranking, fresh.state.stages[0]?.ranking);
  });

  it('continues training from the cached stages without recomputing the order', () => {
    const again = new JobDriver(plan, kept.slice(0, 2)).gather(2);
    assert.equal(again.work('train').train.stage, 1);
    assert.deepEqual(directiveMessage(again.state)?.rankedBlocks, ['middle', 'first', 'last']);
    assert.deepEqual(keysOf(again.runToEnd([6, 5])), keysOf(fresh));
  });

  it('recomputes and caches the order if it is missing from the cache', () => {
    const again = new JobDriver(plan, kept.slice(0, 1)).gather(2);
    assert.equal(again.work('rankBlocks').restoreDigest, stateOf(0));
    again.reportAll();
    const [first] = again.cachedStages();
    assert.deepEqual(first?.record.ranking, fresh.state.stages[0]?.ranking);
    assert.deepEqual([first?.record.reused, first?.job], [null, kept[0]?.job]);
    assert.deepEqual(keysOf(again.runToEnd([6, 5])), keysOf(fresh));
  });
});
