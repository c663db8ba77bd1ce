import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { skipWithoutTensorflow, tensorflowOn } from '../../../test/support/tensorflow.ts';
import { tensorflowBackend } from '../tensorflow/load-tensorflow.ts';
import { type Device, disposeAll } from './device.ts';
import { deviceKernel } from './device-kernel.ts';

const skip = await skipWithoutTensorflow();
after(() => skip || tensorflowOn('host'));
const zeros = (...shape: number[]) => ({ shape, values: new Float32Array(Math.max(...shape)) });

async function aDevice(): Promise<Device> {
  await tensorflowOn('device');
  return tensorflowBackend().device as Device;
}

test('a GPU kernel with an intermediate tensor of 2^31 elements is rejected before it runs', { skip }, async () => {
  const kernel = deviceKernel(await aDevice(), 'outer', (ops, a, b) => [ops.sum(ops.mul(a, b))]);
  assert.throws(() => kernel.run(zeros(2 ** 16, 1), zeros(1, 2 ** 15)), {
    code: 'NotSupported',
    message: /shape \[65536, 32768\]; expected fewer than 2\^31/,
  });
});

test('a trainer reports the "loading" phase while it compiles a GPU kernel, but not when it reruns the kernel', {
  skip,
}, async (context) => {
  const [device, board, phases] = [await aDevice(), progressBoard(newBoardBuffer()), [] as string[]];
  const setCompiling = (isCompiling: boolean): void => {
    board.setCompiling(isCompiling);
    phases.push(board.phase());
  };
  device.observer = { ...board, setCompiling };
  context.after(() => {
    device.observer = null;
  });
  board.enter('compute', 9);
  board.tick(4);
  const kernel = deviceKernel(device, 'double', (ops, x) => [ops.add(x, x)]);
  disposeAll([...kernel.run(zeros(2)), ...kernel.run(zeros(2)), kernel]);
  assert.deepEqual([phases, board.get('done'), board.get('total')], [['loading', 'compute'], 4, 9]);
});

test('the progress board shows a download until it ends, also while other calls overlap it', {
  skip,
}, async (context) => {
  const [device, board] = [await aDevice(), progressBoard(newBoardBuffer())];
  const tensor = device.upload(zeros(2));
  device.observer = board;
  context.after(() => {
    device.observer = null;
    tensor.dispose();
  });
  const download = device.readInBackground(tensor, () => []);
  const first = board.get('deviceCall');
  device.read(tensor, () => undefined);
  assert.ok(first > 0 && board.get('deviceCall') > first);
  await download;
  assert.equal(board.get('deviceCall'), 0);
});
