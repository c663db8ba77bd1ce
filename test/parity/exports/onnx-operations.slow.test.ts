// Each ONNX operator that Thaw imports matches onnxruntime, on image inputs and on constants.

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { operations } from '@thaw/models/onnx/reading/operations/operations.ts';
import { outputOf } from '@thaw/models/onnx/reading/testing/an-onnx-file.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { onnxPython } from '../../support/onnx-python.ts';
import { relativeDistance } from '../../support/tensor-distance.ts';

const tolerance = 1e-5;
const python = await onnxPython();

interface Written {
  readonly pictures: readonly number[];
  readonly cases: readonly { readonly name: string; readonly file: string; readonly expected: readonly number[] }[];
}

test('every imported ONNX operator matches onnxruntime', {
  skip: typeof python === 'string' && python,
}, async (context) => {
  if (typeof python === 'string') return;
  const baseDirectory = await temporaryFolder(context);
  const script = path.join(import.meta.dirname, 'onnx_operations.py');
  const { pictures: images, cases } = JSON.parse(await python.run(script, [baseDirectory])) as Written;
  const isTried = (operation: string): boolean => cases.some(({ name }) => new RegExp(`= ${operation}[<(]`).test(name));
  assert.deepEqual(Object.keys(operations).filter((operation) => !isTried(operation)), []); // biome-ignore format: a line
  for (const { name, file, expected } of cases) {
    await context.test(name, async () => {
      const network = await openModelSource(`file:${file}`, { baseDirectory });
      const found = await outputOf(network, { shape: [2, 7, 6, 3], data: Float32Array.from(images) });
      const distance = relativeDistance(found, expected);
      assert.ok(found.length === expected.length && distance <= tolerance, `${distance} of its norm apart`);
    });
  }
});
