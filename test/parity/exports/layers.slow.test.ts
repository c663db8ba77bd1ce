// Every exported layer computes the same outputs in onnxruntime and TensorFlow as in Thaw. All test models are in one
// file, each with its own input and output.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { layerKinds } from '@thaw/graph/layers/layers.ts';
import { writePieces } from '@thaw/models/large-fields.ts';
import { onnxFile } from '@thaw/models/onnx/write-onnx.ts';
import { samples } from '@thaw/models/program/dynamic-axes.ts';
import type { Program } from '@thaw/models/program/program.ts';
import { recordModel } from '@thaw/models/program/record-model.ts';
import { startRecording } from '@thaw/models/program/recording.ts';
import { opsForLayers, recordingOps } from '@thaw/models/program/recording-ops.ts';
import { inputValue } from '@thaw/models/program/values.ts';
import { savedModelFile } from '@thaw/models/saved-model/write-saved-model.ts';
import { clipCases, frozenClipCases } from '../../support/clip-cases.ts';
import { exportPythons } from '../../support/exported-predictions.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { frozenCases, layerCases } from '../../support/layer-cases.ts';
import { caseValues, layerOutput } from '../../support/layer-gradients.ts';
import { tokenCases } from '../../support/token-cases.ts';

/** Relative to the largest number of an output. */
const distanceMax = 1e-5;

const cases = [...layerCases, ...frozenCases, ...clipCases, ...frozenClipCases, ...tokenCases];
const pythons = await exportPythons();
const skip = typeof pythons === 'string' ? pythons : false;
const folder = await temporaryFolder({ after });

function programOf(all: readonly (typeof cases)[number][]): Program {
  const parts = all.map((one, i) => {
    const { graph } = one;
    const input = inputValue({ name: `input${i}`, shape: [samples, ...inputShapeOf(graph)] });
    const recording = startRecording({ input });
    const ops = opsForLayers(recordingOps(recording));
    const { output } = recordModel({ ...recording, graph, weights: caseValues(one).weights, input, ops });
    return { input, output };
  });
  return {
    dynamicAxes: new Map([[samples, 'batch']]),
    inputs: parts.map(({ input }) => input),
    outputs: Object.fromEntries(parts.map(({ output }, i) => [`output${i}`, output])),
  };
}

it('the export test cases cover every layer kind', () => {
  const kinds = new Set(cases.flatMap(({ graph }) => graph.layers.map(({ kind }) => kind)));
  assert.deepEqual(Object.keys(layerKinds).filter((kind) => !kinds.has(kind)), []); // biome-ignore format: one line
});

describe('exported layers', { skip }, async () => {
  if (typeof pythons === 'string') return;
  await tf.setBackend('cpu');
  const program = programOf(cases);
  await writePieces(path.join(folder, 'model.onnx'), onnxFile(program, {}));
  await writePieces(path.join(folder, 'saved_model.pb'), savedModelFile(program));
  const inputs = cases.map((one) => caseValues(one).input).map(({ shape, data }) => ({ shape, data: [...data] }));
  await writeFile(path.join(folder, 'inputs.json'), JSON.stringify(inputs));
  for (const [name, python] of Object.entries(pythons)) {
    it(`give the same outputs in the ${name} runtime as in Thaw`, async () => {
      const said = await python.run(path.join(import.meta.dirname, 'layers.py'), [name, folder]);
      const found = JSON.parse(said) as number[][];
      for (const [i, one] of cases.entries()) {
        const expected = layerOutput(one).get('output') as Float32Array;
        const largest = expected.reduce((most, value) => Math.max(most, Math.abs(value)), 1);
        const distance = expected.reduce((most, value, at) => Math.max(most, Math.abs(value - (found[i]?.[at] ?? Number.NaN))), 0); // biome-ignore format: one line
        assert.ok(distance <= distanceMax * largest, `${one.name}: ${distance} of ${largest}`);
      }
    });
  }
});
