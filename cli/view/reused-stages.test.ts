// What the terminal shows of a job whose first stages were trained before, decided by the real core.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { jobProgress, jobStatus } from '@thaw/coordinator/core/progress/status.ts';
import { eventLine } from '@thaw/coordinator/core/state/event-log.ts';
import { aPlan, aStage, JobDriver } from '@thaw/coordinator/testing/builders.ts';
import { epochInStage } from '@thaw/results/epoch-numbers.ts';
import { paint } from '@thaw/terminal/styled-line.ts';
import { foldUpdate } from './fold-update.ts';
import { historyLines } from './history.ts';
import { liveBlock } from './live-block.ts';
import { overTheWire } from './testing/simulated-run.ts';
import { initialViewState } from './view-state.ts';

const plan = aPlan({ stages: [aStage(), aStage({ name: 'block' })] });
const script = [5, 8, 7, 9];
const kept = new JobDriver(plan).gather(2).runToEnd(script).cachedStages();

function shown(play: JobDriver) {
  const status = jobStatus(play.state, [], play.now);
  const update = overTheWire({ status, events: play.state.outbox.map(eventLine) });
  const { state, history } = foldUpdate(initialViewState({ monotonic: 0, wall: 0 }), update);
  const lines = history.flatMap((entry) => historyLines(entry, Number.POSITIVE_INFINITY));
  return { state, text: lines.map((spans) => paint(spans, false)).join('\n') };
}

it('the event history shows which job trained a reused stage, when, and for how long', () => {
  const { text } = shown(new JobDriver(plan, kept.slice(0, 1)).gather(2));
  assert.match(
    text,
    /stage 1 of 2 "head" reused: trained by job digits at 1970-01-01 00:16 UTC \(2 epochs, 8 steps in 12\.0 s\); best epoch 2$/m,
  );
});

it("epochs of a stage loaded from the cache do not count toward the next stage's displayed epoch numbers", () => {
  const play = new JobDriver(plan, kept.slice(0, 1)).gather(2).runToEnd(script);
  const { state, text } = shown(play);
  assert.deepEqual(
    state.stages.map(({ name, firstEpoch, best }) => [name, firstEpoch, best?.epoch]),
    [
      ['head', 0, 1],
      ['block', 2, 3],
    ],
  );
  assert.equal(epochInStage(state, 3), 2);
  assert.match(text, /test of epoch 2 of stage "block": /);
});

it('the progress panel shows how many trainers are ready while the run waits for the rest to join', () => {
  const play = new JobDriver(plan, kept);
  play.dispatch({ kind: 'started' });
  const gathering = new JobDriver(aPlan({ stages: plan.stages, replicas: 3 }), kept).gather(2);
  const { state } = shown(gathering);
  assert.equal(state.stages.length, 2);
  assert.match(
    liveBlock(state, 80, 0)
      .map((spans) => paint(spans, false))
      .join('\n'),
    /^\ngathering trainers: 2 of 3 trainers ready\ntrainers 2\/3 ready/,
  );
});

it('the remaining-time estimate ignores training stages that were loaded from the cache', () => {
  const play = new JobDriver(plan, kept.slice(0, 1)).gather(2);
  assert.equal(jobProgress(play.state, [], play.now).remainingSeconds, 0);
  play.now += 60_000;
  play.reportAll(script);
  const { ratio, remainingSeconds } = jobProgress(play.state, [], play.now);
  assert.equal(ratio.toFixed(2), (12 / 16).toFixed(2));
  const trained = (play.now - (play.state.stages[1]?.startedAt ?? 0)) / 1000;
  // Half of the second stage is done, and the other half takes as long, but for the features of the first epoch.
  // The export counts as one second.
  assert.ok(
    Number(remainingSeconds) > trained * 0.9 && Number(remainingSeconds) <= trained + 1,
    `${remainingSeconds} s`,
  );
});
