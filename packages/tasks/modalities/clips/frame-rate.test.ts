import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultSampling } from './default-sampling.ts';
import { rejectAssumedRate } from './frame-rate.ts';
import { samplingOf } from './settings.ts';

const use =
  (preprocessing: object, hasTimeRanges = false) =>
  () =>
    rejectAssumedRate({ location: 'take1/', preprocessing, hasTimeRanges });
const error = { code: 'DataInvalid', message: /^take1\/: .*no frame rate/ };

test('folders of frames are sampled uniformly by default, also for a model that prefers dense sampling', () => {
  const sampling = defaultSampling({}, { stated: { sampling: 'dense', framesPerSecond: 4 }, areFrames: true });
  assert.deepEqual(sampling, { sampling: 'uniform', segments: 1 });
  use(samplingOf(sampling))();
});

test('folders of frames are rejected for sampling at a fixed rate, and for time ranges', () => {
  assert.throws(use(samplingOf({ sampling: 'dense' })), error);
  assert.throws(use(samplingOf({ sampling: 'center' })), error);
  assert.throws(use(samplingOf({ sampling: 'uniform' }), true), error);
});
