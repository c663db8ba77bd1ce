import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createDepartures } from './departures.ts';

it('trainer exits are counted per trainer and reason, and entries beyond 100 are merged into "others"', () => {
  const reason = 'killed by SIGKILL';
  const lost = (trainer: string, why = reason) => ({ kind: 'trainerLost', trainer, pid: 1, reason: why }) as const;
  const departures = createDepartures([lost('trainer-0')]);
  departures.observe(lost('trainer-0'));
  departures.observe({ kind: 'trainerLeft', trainer: 'trainer-1', pid: 2, reason: 'scaled' });
  departures.observe({ kind: 'trainersScaled', from: 2, to: 1 });
  departures.observe(lost('trainer-2', 'DataInvalid: /home/ann/anns-mole.jpg is no picture'));
  assert.deepEqual(departures.all(), [
    { trainer: 'trainer-0', how: 'lost', reason: 'killed by SIGKILL', count: 2 },
    { trainer: 'trainer-1', how: 'left', reason: 'scaled', count: 1 },
    { trainer: 'trainer-2', how: 'lost', reason: 'DataInvalid', count: 1 },
  ]);
  for (let i = 0; i < 200; i++) departures.observe(lost(`pod-${i}`));
  const all = departures.all();
  assert.deepEqual([all.length, all.at(-1)], [101, { trainer: 'others', how: 'lost', reason: 'others', count: 103 }]);
  departures.observe(lost('trainer-0'));
  assert.equal(departures.all()[0]?.count, 3, 'a kind that is known is counted on');
});

it("the recorded reason for a trainer's exit is an error code or at most 200 characters of text", () => {
  const refused = { kind: 'trainerRefused', trainer: 'a', pid: 1, code: 'AccessDenied', message: 'no token' } as const;
  assert.deepEqual(
    createDepartures([refused, { kind: 'trainerLeft', trainer: 'b', pid: 2, reason: 'x'.repeat(201) }]).all(),
    [
      { trainer: 'a', how: 'refused', reason: 'AccessDenied', count: 1 },
      { trainer: 'b', how: 'left', reason: 'x'.repeat(200), count: 1 },
    ],
  );
});
