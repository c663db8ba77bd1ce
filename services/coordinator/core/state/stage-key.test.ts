import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { numericsVersion } from '@thaw/job/settings-digests.ts';
import { aPlan, aReady, aStage } from '../../testing/builders.ts';
import { training } from '../../testing/driver-actions.ts';
import { epochsKey, stageKey } from './stage-key.ts';

const input = { state: 'last state', best: 'best state', epoch: 1, step: 8 };
const { state } = training(1, {
  stages: [aStage(), aStage({ facts: 'of the stage', epochFacts: 'of its epochs' })],
  artifacts: { ...aPlan().artifacts, previousGraph: 'old graph' },
});

test("a stage's cache key is a hash of the job, data, model, engine and release", () => {
  const { facts: job, dataDigest: data, artifacts } = state.plan;
  const { engineClass, probeDigest: probe } = aReady();
  const { graph, previousGraph, weights } = artifacts;
  const decisive = {
    release: state.plan.release,
    input,
    numericsVersion,
    engineClass,
    probe,
    job,
    data,
    graph,
    oldGraph: previousGraph,
    weights,
  };
  assert.equal(stageKey(state, 1, input), digestOfJson({ ...decisive, kind: 'thaw-stage', stage: 'of the stage' }));
  assert.equal(epochsKey(state, 1, input), digestOfJson({ ...decisive, kind: 'thaw-epochs', stage: 'of its epochs' }));
});

test('a cached stage cannot be extended with more epochs if its training depends on the total epoch count', () => {
  assert.equal(epochsKey(state, 0, null), null);
});
