import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import {
  type Ending,
  freeNames,
  type RestartContext,
  restartDecision,
  trainerIndex,
  type Verdict,
} from './restart-policy.ts';

const killed: Ending['exit'] = { code: null, signal: 'SIGKILL' };
const finished: Ending['exit'] = { code: 0, signal: null };
const failed: Ending['exit'] = { code: 1, signal: null };
const isRequested: Ending['exit'] = { code: 143, signal: null };
const restart = (afterMilliseconds: number, deaths: number): Verdict => ({
  kind: 'restart',
  afterMilliseconds,
  deaths,
});
const none: Verdict = { kind: 'none' };
const giveUp: Verdict = { kind: 'giveUp' };
const end = (restarts = 0): Verdict => ({ kind: 'end', restarts });

/** A trainer of two is killed while it trains, for the first time. */
const ending: Ending = { exit: killed, gaveReason: false, readyMilliseconds: 5000, deaths: 0 };
const circumstances: RestartContext = { isOver: false, isTraining: true, others: 1, wanted: 2, min: 1 };

interface Case {
  readonly what: string;
  readonly ending?: Partial<Ending>;
  readonly circumstances?: Partial<RestartContext>;
  readonly verdict: Verdict;
}

const cases: readonly Case[] = [
  { what: 'killed for the first time', verdict: restart(0, 1) },
  { what: 'killed for the second time in a row', ending: { deaths: 1 }, verdict: restart(1000, 2) },
  { what: 'killed for the third time', ending: { deaths: 2 }, verdict: restart(2000, 3) },
  { what: 'killed for the fourth time', ending: { deaths: 3 }, verdict: restart(4000, 4) },
  { what: 'killed for the fifth time', ending: { deaths: 4 }, verdict: restart(8000, 5) },
  { what: 'killed after five restarts', ending: { deaths: 5 }, verdict: giveUp },
  {
    what: 'killed after five restarts, leaving too few trainers',
    ending: { deaths: 5 },
    circumstances: { min: 2 },
    verdict: end(5),
  },
  {
    what: 'killed after five restarts before training started',
    ending: { deaths: 5 },
    circumstances: { isTraining: false },
    verdict: end(5),
  },
  { what: 'that could not be started', ending: { exit: { code: null, signal: null } }, verdict: restart(0, 1) },
  { what: 'that crashed without an error message', ending: { exit: failed }, verdict: restart(0, 1) },
  {
    what: 'killed before it was ready, after five restarts',
    ending: { readyMilliseconds: null, deaths: 5 },
    verdict: giveUp,
  },
  {
    what: 'killed within 30 s of being ready, after five restarts',
    ending: { readyMilliseconds: 29_999, deaths: 5 },
    verdict: giveUp,
  },
  {
    what: 'killed after being ready for 30 s, despite five restarts',
    ending: { readyMilliseconds: 30_000, deaths: 5 },
    verdict: restart(0, 1),
  },
  { what: 'killed as the only trainer', circumstances: { others: 0, wanted: 1 }, verdict: restart(0, 1) },
  { what: 'killed while the job waits for trainers', circumstances: { isTraining: false }, verdict: restart(0, 1) },
  { what: 'killed while there are enough other trainers', circumstances: { others: 2 }, verdict: none },
  { what: 'killed when the job is over', circumstances: { isOver: true }, verdict: none },
  {
    what: 'that exited cleanly while there are enough other trainers',
    ending: { exit: finished },
    circumstances: { others: 2 },
    verdict: none,
  },
  { what: 'that exited cleanly but is needed again', ending: { exit: finished, deaths: 3 }, verdict: restart(1000, 3) },
  {
    what: 'stopped by SIGTERM while there are enough other trainers',
    ending: { exit: isRequested },
    circumstances: { others: 2 },
    verdict: none,
  },
  { what: 'stopped by SIGTERM while still needed', ending: { exit: isRequested }, verdict: restart(0, 1) },
  {
    what: 'that reported an error while others are training',
    ending: { gaveReason: true, exit: failed },
    verdict: giveUp,
  },
  {
    what: 'that reported an error, leaving too few trainers',
    ending: { gaveReason: true },
    circumstances: { others: 1, min: 2 },
    verdict: end(),
  },
  {
    what: 'that reported an error before training started',
    ending: { gaveReason: true },
    circumstances: { isTraining: false, others: 2 },
    verdict: end(),
  },
  {
    what: 'that reported an error while the job is suspended',
    ending: { gaveReason: true, exit: failed },
    circumstances: { others: 0, wanted: 0 },
    verdict: none,
  },
  {
    what: 'that reported an error after the job ended',
    ending: { gaveReason: true },
    circumstances: { isOver: true },
    verdict: none,
  },
];

for (const { what, verdict, ...given } of cases) {
  it(`the restart policy decides "${verdict.kind}" for a trainer ${what}`, () => {
    assert.deepEqual(
      restartDecision({ ...ending, ...given.ending }, { ...circumstances, ...given.circumstances }),
      verdict,
    );
  });
}

it('new trainers are named trainer-N with the lowest unused numbers', () => {
  fc.assert(
    fc.property(fc.uniqueArray(fc.nat(12)), fc.nat(6), (indices, count) => {
      const used = new Set(indices.map((i) => `trainer-${i}`));
      const free = freeNames(used, count).map(trainerIndex);
      assert.equal(free.length, count);
      for (let i = 0; i <= Math.max(-1, ...free); i++) assert.notEqual(indices.includes(i), free.includes(i));
    }),
  );
});

it("a trainer's index is the number at the end of its name", () => {
  assert.deepEqual(['trainer-0', 'trainer-12', 'my-host-3'].map(trainerIndex), [0, 12, 3]);
});
