import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPlan, JobDriver } from '../../testing/builders.ts';
import { welcomeMessage } from './welcome.ts';

test('an admitted trainer is told where to find the job, model graph, weights and dataset', () => {
  const plan = aPlan();
  const artifacts = { ...plan.artifacts, sharedFolder: '/shared', previousGraph: 'sha256:old' };
  const { state } = new JobDriver({ ...plan, artifacts });
  const { graph, job, manifest, weights, dataRoot } = artifacts;
  assert.deepEqual(welcomeMessage(state, '', 'nats://here'), {
    uid: '01TEST',
    name: 'digits',
    term: 1,
    runToken: 'f'.repeat(16),
    natsUrl: 'nats://here',
    jobDigest: job,
    graphDigest: graph,
    previousGraphDigest: 'sha256:old',
    manifestDigest: manifest,
    weightsDigests: weights,
    dataRoot,
    sharedFolder: '/shared',
    stageGpuBytes: [],
  });
});
