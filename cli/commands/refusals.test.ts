import assert from 'node:assert/strict';
import { it } from 'node:test';
import { trackRefusals } from './follow-job.ts';

it('the CLI learns why a trainer was rejected even if the coordinator reports the reason late', async () => {
  const line = (kind: string, trainer: string, sequence = 1) =>
    JSON.stringify({ sequence, kind, trainer, code: 'EngineClassMismatch', message: `${kind} ${trainer}` });
  const refusals = trackRefusals();
  const later = refusals.of('b');
  refusals.note([line('trainerRefused', 'a'), line('trainerLost', 'b')]);
  assert.deepEqual(await refusals.of('a'), { code: 'EngineClassMismatch', message: 'trainerRefused a' });
  refusals.note([line('trainerJoined', 'c'), line('trainerRefused', 'b', 2)]);
  assert.equal((await later).message, 'trainerRefused b');
  refusals.note([line('trainerRefused', 'c', 3).replace('EngineClassMismatch', 'NoSuchCode')]);
  assert.equal((await refusals.of('c')).code, 'Internal');
});
