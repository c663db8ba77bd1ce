import assert from 'node:assert/strict';
import { it } from 'node:test';
import { measuredPhases } from './progress-log.ts';

it('measures each phase, its longest standstill, and the worst estimate after its first tenth', () => {
  const pass = [9000, 120, 60, 0].map((phaseSecondsLeft, i) => ({
    phase: 'pass',
    seconds: i === 0 ? 10 : 80,
    text: `${Math.min(i, 2)}`,
    phaseSecondsLeft,
    secondsLeft: 0,
  }));
  const test = { phase: 'test', seconds: 5, text: '', phaseSecondsLeft: 50, secondsLeft: 50 };
  assert.deepEqual(measuredPhases([...pass, test]), [
    { name: 'pass', seconds: 250, stillSeconds: 160, stillText: '2', phaseError: -0.25, jobError: null },
    { name: 'test', seconds: 5, stillSeconds: 5, stillText: '', phaseError: null, jobError: null },
  ]);
});
