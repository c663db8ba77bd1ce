import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPlan, incarnationOf, Play } from '../../testing/builders.ts';
import { directiveMessage, issueDirective } from './directive.ts';

it('members that restore a state are named by their places in the generation', () => {
  const play = new Play(aPlan({ replicas: 3 })).gather(3);
  const restoring = (...indices: number[]) => {
    const train = { ...play.work('train').train, restoring: indices.map(incarnationOf) };
    return directiveMessage(issueDirective(play.state, { kind: 'train', train }).state)?.train?.restoring;
  };
  assert.deepEqual(restoring(0, 2), [0, 2]);
  assert.throws(() => restoring(7), /restores a state without being of generation 1/);
});
