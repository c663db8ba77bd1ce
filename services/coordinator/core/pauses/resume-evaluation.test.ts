import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPlan, JobDriver } from '../../testing/builders.ts';
import { lose, membersOf } from '../../testing/driver-actions.ts';
import { directiveMessage } from '../membership/directive.ts';

test('a validation that loses trainers moves only their parts, and names the directive that began it', () => {
  const play = new JobDriver(
    aPlan({ replicas: 4, trainersMax: 4, shards: 4, parts: { validation: 8, test: 1 } }),
  ).gather(4);
  play.reportAll();
  const { revision } = play.state.directive ?? {};
  const directed = () => {
    const { partOwners = [], firstRevision } = directiveMessage(play.state)?.evaluate ?? {};
    return [partOwners.map((owner) => membersOf(play)[owner]).join(''), firstRevision];
  };
  assert.deepEqual(directed(), ['00112233', undefined]);
  lose(play, 0);
  assert.deepEqual(directed(), ['12112233', revision]);
  lose(play, 2);
  assert.deepEqual(directed(), ['13111333', revision]);
});
