import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createStragglerDetector } from './stragglers.ts';

test('a straggler is reported after 15 seconds, with the fraction of time that others wait for it', () => {
  const waits = createStragglerDetector();
  const looks = (waitingFor: readonly string[], names = ['a', 'b', 'c']) =>
    names.map((trainer) => ({ trainer, waitingFor: trainer === 'c' ? [] : waitingFor }));
  for (let second = 0; second < 14; second++) waits.note(looks(['c']));
  assert.equal(waits.longest(), null);
  waits.note(looks([]));
  assert.deepEqual(waits.longest(), { trainer: 'c', share: 14 / 15 });
  for (let second = 0; second < 52; second++) waits.note(looks([]));
  // Of the last 60 seconds it was waited for in 7: too few to be reported.
  assert.equal(waits.longest(), null);
  for (let second = 0; second < 14; second++) waits.note(looks(['c'], ['a', 'c']));
  assert.equal(waits.longest(), null);
});

test('a trainer counts as a straggler if other trainers wait for it 15% of the time', () => {
  const [two, alone] = [createStragglerDetector(), createStragglerDetector()];
  for (let second = 0; second < 20; second++) {
    two.note([
      { trainer: 'a', waitingFor: second < 3 ? ['b'] : [] },
      { trainer: 'b', waitingFor: [] },
    ]);
    alone.note([{ trainer: 'a', waitingFor: [] }]);
  }
  assert.deepEqual([two.longest(), alone.longest()], [{ trainer: 'b', share: 0.15 }, null]);
});

test('straggler detection starts measuring afresh when a trainer is replaced', () => {
  const waits = createStragglerDetector();
  const after = (seconds: number, other: string) => {
    const looks = [other, 'slow'].map((trainer) => ({ trainer, waitingFor: trainer === other ? ['slow'] : [] }));
    for (let second = 0; second < seconds; second++) waits.note(looks);
    return waits.longest()?.trainer;
  };
  assert.deepEqual([after(15, 'a'), after(14, 'b'), after(1, 'b')], ['slow', undefined, 'slow']);
});
