import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { withInferenceRemedy } from './gpu-remedies.ts';

test('GPU errors name --gpus instead of job settings, and other errors are unchanged', () => {
  for (const [error, expected] of [
    [new ThawError('GpuOutOfMemory', 'train.microBatch'), /nvidia-smi.*--gpus 0/],
    [new ThawError('EngineUnavailable', 'trainers.gpus', { data: { reason: 'no cuDNN' } }), /no cuDNN.*--gpus 0/],
    [new ThawError('EngineUnavailable', 'trainers.gpus', { data: { reason: undefined } }), /no GPU; .*--gpus 0/],
    [new ThawError('EngineUnavailable', 'other'), /^other$/],
  ] as const) {
    assert.equal(withInferenceRemedy(error).code, error.code);
    assert.match(withInferenceRemedy(error).message, expected);
  }
});
