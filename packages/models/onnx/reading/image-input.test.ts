import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageInput } from './image-input.ts';
import type { OnnxInput, OnnxModel } from './onnx-model.ts';

const pixels = (...shape: (number | null)[]): OnnxInput => ({ name: 'x', dataType: 1, shape });
const found = (...inputs: readonly OnnxInput[]) => imageInput({ inputs } as OnnxModel, 'net.onnx');

test('the layout and image size of an ONNX input are inferred from its shape', () => {
  for (const [input, areChannelsLast, size] of [
    [pixels(1, 3, 4, 6), false, [4, 6]],
    [pixels(null, 4, 6, 3), true, [4, 6]],
    [pixels(1, 3, 4, 3), false, [4, 3]],
    [pixels(1, null, 4, null), false, null],
    [pixels(1, 3, null, 6), false, null],
  ] as const) {
    assert.deepEqual(found(input), { name: 'x', areChannelsLast, size });
  }
});

test('an ONNX model is rejected unless it has exactly one floating-point image input', () => {
  const image = pixels(1, 3, 4, 6);
  const mask = { name: 'mask', dataType: 7, shape: [null] };
  for (const [inputs, message] of [
    [[{ ...image, dataType: 2 }], /input x \(uint8 \[1, 3, 4, 6\]\); .*image model/],
    [[image, mask], /found the inputs x \(float32 \[1, 3, 4, 6\]\), mask \(int64 \[\?\]\); expected/],
    [[], /^net\.onnx: found no input; expected/],
  ] as const) {
    assert.throws(() => found(...inputs), { code: 'NotSupported', message });
  }
});
