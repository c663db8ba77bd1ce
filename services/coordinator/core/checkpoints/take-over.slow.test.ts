// Coordinator failover at any point, with only the stored state: the trainers continue their directive, and the job has
// the same result as an uninterrupted one.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import {
  aCheckpointReport,
  aHello,
  aPlan,
  aReady,
  aStage,
  incarnationOf,
  JobDriver,
  type Script,
} from '../../testing/builders.ts';
import type { Effect } from '../state/events.ts';
import type { JobState } from '../state/state.ts';
import { decodeState, encodeState } from '../state/stored-form.ts';
import { isLostWithProcess } from './take-over.ts';

const plan = aPlan({
  stages: [
    aStage({ stepsPerEpoch: 5, steps: 20, advanceOn: { metric: 'accuracy', mode: 'max', patience: 2, minDelta: 0 } }),
    aStage({ name: 'block', stepsPerEpoch: 5, steps: 13, onEnter: 'restoreBest' }),
  ],
});
const script: Script = [6, 5, 7, 7, 8, 4, 9, 5];
const members = 3;

/** Lets another process take over, which knows only what is stored. */
function replaced(play: JobDriver): readonly Effect[] {
  const stored = decodeState(encodeState(play.state));
  play.state = { ...stored, term: stored.term + 1 };
  return play.dispatch({ kind: 'tookOver' });
}

/** Every trainer reconnects and sends Hello and Ready. */
function comeBack(play: JobDriver): void {
  for (let i = 0; i < members; i++) {
    play.dispatch({ kind: 'hello', hello: aHello(i) });
    play.dispatch({ kind: 'ready', from: incarnationOf(i), ready: aReady() });
  }
}

/** Plays to the end; another coordinator takes over before each of these reports, counted over the whole job. */
function playReplaced(at: ReadonlySet<number>): JobDriver {
  const play = new JobDriver(plan).gather(members);
  let told = 0;
  for (let turns = 0; turns < 1000 && play.kind() !== 'finish'; turns++) {
    const { directive } = play.state;
    // After a failover, all reports on the directive are sent again.
    for (const [from, report] of play.reports(script)) {
      if (at.has(told++)) {
        replaced(play);
        comeBack(play);
        assert.deepEqual(play.state.directive, directive, 'nobody is halted');
        break;
      }
      play.dispatch({ kind: 'report', from, report });
    }
  }
  return play;
}

function outcomeOf({ stages, test, latestState, cursor, generation }: JobState) {
  const results = stages.map(({ stage, key, ended, steps, epochsDone, best }) => ({
    stage,
    key,
    ended,
    steps,
    epochsDone,
    best,
  }));
  return { results, test, latestState, step: cursor.step, generation: generation?.number };
}

describe('a replacement coordinator', () => {
  it('reaches the same result as an uninterrupted job, whenever the failover happens', () => {
    const undisturbed = outcomeOf(playReplaced(new Set()).state);
    fc.assert(
      fc.property(fc.uniqueArray(fc.nat(30), { minLength: 1, maxLength: 4 }), (at) => {
        const { state } = playReplaced(new Set(at));
        assert.deepEqual(outcomeOf(state), undisturbed);
        assert.equal(state.resumed.times, 0);
        assert.ok(state.term > 1);
      }),
      { numRuns: 50 },
    );
  });

  it('logs the failover and accepts trainers that reconnect', () => {
    const play = new JobDriver(plan).gather(members);
    assert.deepEqual(replaced(play), []);
    const entry = play.state.outbox.at(-1)?.entry;
    assert.deepEqual(entry, { kind: 'coordinatorReplaced', term: 2 });
    const effects = play.dispatch({ kind: 'hello', hello: aHello(1) });
    assert.deepEqual(effects, [
      { kind: 'welcome', to: incarnationOf(1) },
      { kind: 'direct', to: [incarnationOf(1)] },
    ]);
  });

  it('finishes the checkpoint that was in progress at the failover', () => {
    const play = new JobDriver(plan).gather(members);
    play.dispatch({ kind: 'checkpointDue' });
    const answers = Array.from({ length: members }, (_, member) => aCheckpointReport(play.state, { step: 2, member }));
    play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken: answers[0] as (typeof answers)[0] });
    replaced(play);
    const effects = answers.flatMap((taken, i) =>
      play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(i), taken }),
    );
    assert.deepEqual(
      effects.map(({ kind }) => kind),
      ['storeCheckpoint'],
    );
  });

  it("requests a new checkpoint even if its predecessor's request is unanswered", () => {
    const play = new JobDriver(plan).gather(members);
    play.dispatch({ kind: 'checkpointDue' });
    replaced(play);
    const due = play.dispatch({ kind: 'checkpointDue' });
    assert.deepEqual(
      due.map(({ kind }) => kind),
      ['syncPoint'],
    );
    assert.equal(play.state.syncPoint?.number, 2);
  });

  it('repeats a stage cache lookup that was interrupted by the failover', () => {
    const play = new JobDriver(plan, null).gather(members);
    assert.deepEqual(replaced(play), [{ kind: 'findStages' }]);
  });

  it('ends immediately if the job was cancelled before the failover', () => {
    const play = new JobDriver(plan).gather(members);
    play.dispatch({ kind: 'cancel', reason: 'enough' });
    assert.deepEqual(replaced(play), [{ kind: 'ended' }]);
    assert.equal(play.state.phase, 'Cancelled');
  });

  it('needs to reload a checkpoint if it takes over during the export or after all trainers were lost', () => {
    const play = new JobDriver(plan).gather(members);
    assert.equal(isLostWithProcess(play.state), false);
    const tested = new JobDriver(plan).gather(members).runToEnd(script);
    assert.deepEqual([tested.state.phase, isLostWithProcess(tested.state)], ['Exporting', true]);
    for (let i = 0; i < members; i++) play.dispatch({ kind: 'lost', from: incarnationOf(i), reason: 'gone' });
    assert.deepEqual([play.state.phase, isLostWithProcess(play.state)], ['Gathering', true]);
    assert.equal(isLostWithProcess(new JobDriver(plan, null).gather(members).state), false);
  });
});
