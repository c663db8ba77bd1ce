import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { epochInStage } from '@thaw/results/epoch-numbers.ts';
import { foldUpdate, lossesMax } from './fold-update.ts';
import { overTheWire, simulateRun } from './testing/simulated-run.ts';
import { initialViewState, type ViewState } from './view-state.ts';

const run = simulateRun();
const start = initialViewState({ monotonic: 0, wall: run.began });

function folded(updates: readonly { readonly update: Parameters<typeof foldUpdate>[1] }[], from = start): ViewState {
  return updates.reduce((state, { update }) => foldUpdate(state, update).state, from);
}

function atStep(step: number, loss: number, state = 'Training') {
  const status: JobStatus = { state, progress: { step, loss } };
  return { update: overTheWire({ status, events: [] }) };
}

describe("the CLI's progress display, given a run's events,", () => {
  const end = folded(run.updates);

  it('records the starting epoch and the best epoch of each training stage', () => {
    assert.deepEqual(
      end.stages.map(({ name, firstEpoch, best }) => [name, firstEpoch, best?.epoch, best?.validation.accuracy]),
      [
        ['head', 0, 2, 0.8],
        ['block5', 4, 4, 0.9],
        ['everything', 6, 7, 1],
      ],
    );
  });

  it('numbers epochs from 1 within each training stage', () => {
    assert.deepEqual(
      [0, 3, 4, 5, 6, 7].map((epoch) => epochInStage(end, epoch)),
      [1, 4, 1, 2, 1, 2],
    );
  });

  it('counts the samples that were reported as bad', () => assert.equal(end.badSamples, 1));

  it('ignores events that are replayed after a reconnect', () => {
    const all = run.updates.flatMap(({ update }) => update.events);
    const again = foldUpdate(end, { status: end.status, events: all });
    assert.deepEqual(again.state, end);
    assert.deepEqual(again.history, []);
  });

  it('rejects a malformed event with an error that quotes it', () => {
    for (const text of ['{"kind":', 'null', '{"kind":"tested"}']) {
      assert.throws(
        () => foldUpdate(start, { status: null, events: [text] }),
        (error: unknown) =>
          error instanceof ThawError && error.code === 'ProtocolViolation' && error.message.includes(text),
      );
    }
  });

  it('shows an event of an unknown kind as a generic line', () => {
    const text = JSON.stringify({ kind: 'snapshotTaken', sequence: 1, id: '1.1', at: new Date(0).toISOString() });
    const { history } = foldUpdate(start, { status: null, events: [text] });
    assert.deepEqual(history[0]?.content, {
      kind: 'line',
      variants: [[{ text: 'event snapshotTaken', style: 'dim' }]],
    });
  });
});

describe("the loss history in the CLI's progress display", () => {
  it('keeps one value per training step and skips zero and non-finite values', () => {
    const updates = [
      atStep(1, 3),
      atStep(1, 3),
      atStep(2, 2),
      atStep(3, 0),
      atStep(4, Number.NaN),
      atStep(4, Number.POSITIVE_INFINITY),
      atStep(5, 1, 'Evaluating'),
      atStep(6, 1),
    ];
    assert.deepEqual(folded(updates).losses, [3, 2, 1]);
  });

  it('drops the oldest values once it reaches its maximum length', () => {
    const updates = Array.from({ length: lossesMax + 5 }, (_, i) => atStep(i + 1, i + 1));
    const { losses } = folded(updates);
    assert.deepEqual([losses.length, losses[0], losses.at(-1)], [lossesMax, 6, lossesMax + 5]);
  });
});
