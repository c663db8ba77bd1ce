import assert from 'node:assert/strict';
import { test } from 'node:test';
import { engineComponents } from '@thaw/terminal/command/ensure-components.ts';
import { reportedExitReason } from './exit-reason.ts';

test("a child process's exit reason is parsed from the error code on its last stderr line", () => {
  const reasonOf = (...lines: readonly string[]) =>
    reportedExitReason({ name: 'trainer-0', lastLines: () => [...lines] });
  assert.deepEqual(reasonOf('warning: x', 'error [NonFinite] the loss became NaN'), {
    code: 'NonFinite',
    message: 'trainer-0: the loss became NaN',
  });
  for (const lines of [
    [],
    ['error [NonFinite] before', 'Segmentation fault'],
    ['error [NoSuchCode] x'],
    ['error [toString] x'],
    // A process that lost the coordinator does not know the cause.
    ['error [CoordinatorLost] it is gone'],
  ]) {
    assert.equal(reasonOf(...lines), null);
  }
});

test('TensorFlow is downloaded for the auto and tensorflow engines, but not for wasm', () => {
  assert.deepEqual(
    [engineComponents('auto'), engineComponents('tensorflow'), engineComponents('wasm')],
    [['tensorflow'], ['tensorflow'], []],
  );
});
