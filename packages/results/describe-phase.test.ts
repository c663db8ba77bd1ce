import assert from 'node:assert/strict';
import { it } from 'node:test';
import { describePhase, isWaiting, type PhaseStatus } from './describe-phase.ts';

const training = (phase: string, phaseDone = 0, phaseTotal = 0, phaseRemainingSeconds = 0): PhaseStatus => ({
  state: 'Training',
  reason: 'stage "head", epoch 1 of at most 5',
  progress: { phase, phaseDone, phaseTotal, phaseRemainingSeconds },
});
const evaluating = (reason: string, phase: string): PhaseStatus => ({
  state: 'Evaluating',
  reason,
  progress: { phase, phaseDone: 3, phaseTotal: 9, phaseRemainingSeconds: 4 },
});
const counts = { samplesDone: 420, samplesPlanned: 1000, samplesPerSecond: 80, doublingSavedSeconds: 0 };
const outlook = { operation: 'Preprocessing', action: 'preprocessed', bottleneck: 'decoding', ...counts };
const preprocessing: PhaseStatus = {
  state: 'Gathering',
  reason: '0 of 2 trainers ready',
  progress: { phase: '', phaseDone: 0, phaseTotal: 0, phaseRemainingSeconds: 0, outlook },
};

const during = (operation: string, action: string, phase: string, left = 0): PhaseStatus => ({
  state: 'Training',
  reason: 'validating on a subset',
  progress: {
    phase,
    phaseDone: 3,
    phaseTotal: 9,
    phaseRemainingSeconds: left,
    outlook: { ...outlook, operation, action },
  },
});

const cases: readonly (readonly [PhaseStatus, string])[] = [
  [{ state: 'Preparing', reason: '', progress: null }, 'preparing'],
  [
    { state: 'Gathering', reason: '1 of 2 trainers ready', progress: null },
    'gathering trainers: 1 of 2 trainers ready',
  ],
  [preprocessing, 'making compact copies 420/1000'],
  [during('Preprocessing', 'preprocessed', 'features'), 'making compact copies and features 3/9'],
  [during('Searching', 'extracted', 'features'), 'head search: computing features 3/9'],
  [during('Searching', 'scored', 'features'), 'head search: fitting probes 3/9'],
  [during('Validating', 'validated', 'evaluate'), 'validating on a subset 3/9'],
  [during('Training', 'trained', 'compute', 90), 'training, 1:30 left in the stage'],
  [training('features', 320, 2400), 'computing features 320/2400'],
  // A faster trainer's count may exceed the total, which is the slowest trainer's.
  [training('features', 2600, 2400), 'computing features 2400/2400'],
  [training('features', 320, 2400, 2285), 'computing features 320/2400, 38:05 left'],
  [{ state: 'Suspended', reason: 'by its user', progress: null }, 'suspended: by its user'],
  [{ state: 'Evaluating', reason: 'validating', progress: null }, 'validating'],
  [training('features', 1, 2, 10), 'computing features 1/2, 0:10 left'],
  [training('features'), 'computing features'],
  [training('compute', 16), 'training'],
  [training('exchange'), 'training'],
  [training('loading'), 'loading'],
  [{ state: 'Training', reason: '', progress: null }, 'training'],
  [training(''), 'training'],
  [evaluating('validating', 'evaluate'), 'validating 3/9'],
  [evaluating('validating', 'features'), 'validating: computing features 3/9'],
  [evaluating('testing the chosen weights', 'evaluate'), 'testing the chosen weights 3/9'],
  [{ state: 'Storing', reason: 'a new best epoch', progress: null }, 'storing: a new best epoch'],
  [
    { state: 'Exporting', reason: 'writing the model and the report', progress: null },
    'exporting: writing the model and the report',
  ],
  [{ state: 'Failed', reason: 'TrainerLost', progress: null }, 'failed'],
];

for (const [status, words] of cases) {
  it(`the status line is "${words}" in state ${status.state} (${status.progress?.phase ?? 'no progress'})`, () => {
    assert.equal(describePhase(status), words);
  });
}

it('a job is shown as waiting while it gathers trainers or is suspended, but not while it trains', () => {
  assert.deepEqual(['Gathering', 'Suspended', 'Training'].map(isWaiting), [true, true, false]);
});
