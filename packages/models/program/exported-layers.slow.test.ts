// Each exported layer computes the same outputs as in Thaw. Reference interpreters run the files, so no other runtime
// is needed; test/parity/exports uses the real runtimes.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { withSegments } from '@thaw/graph/segments.ts';
import { clipCases } from '../../../test/support/clip-cases.ts';
import { runOnnx } from '../../../test/support/exported/run-onnx.ts';
import { runSavedModel } from '../../../test/support/exported/run-saved-model.ts';
import { clipModelNames, writeClipModel } from '../../../test/support/fixtures/clip-models.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { frozenCases, type LayerCase, layerCases } from '../../../test/support/layer-cases.ts';
import { caseValues, layerOutput } from '../../../test/support/layer-gradients.ts';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
import { tokenCases } from '../../../test/support/token-cases.ts';
import { onnxFile } from '../onnx/write-onnx.ts';
import { savedModelFile } from '../saved-model/write-saved-model.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { samples } from './dynamic-axes.ts';
import type { Program } from './program.ts';
import { recordModel } from './record-model.ts';
import { startRecording } from './recording.ts';
import { opsForLayers, recordingOps } from './recording-ops.ts';
import { inputValue } from './values.ts';

const tolerance = 1e-5;

const folder = await temporaryFolder({ after });

before(() => tf.setBackend('cpu'));

/** A whole video transformer that takes two segments. */
async function segmentedCase(name: (typeof clipModelNames)[number]): Promise<LayerCase> {
  await writeClipModel(path.join(folder, name), name);
  const size = { frames: 2, inputShape: [2, 8, 16, 3] };
  const { graph } = await openModelSource(`file:${name}`, { baseDirectory: folder, ...size });
  return { name, kinds: [], graph: withSegments(graph, { from: 1, to: 2 }) };
}

function programOf(one: LayerCase): Program {
  const input = inputValue({ name: 'x', shape: [samples, ...inputShapeOf(one.graph)] });
  const recording = startRecording({ input });
  const ops = opsForLayers(recordingOps(recording));
  const { output } = recordModel({ ...recording, graph: one.graph, weights: caseValues(one).weights, input, ops });
  return { dynamicAxes: new Map([[samples, 'batch']]), inputs: [input], outputs: { y: output } };
}

/** Permutes images to channels-first, or back. */
function turned(x: tf.Tensor, isBack: boolean): tf.Tensor {
  if (x.rank < 4) return x;
  const [before, last] = [[...Array(x.rank - 3).keys()], x.rank - 1];
  return tf.transpose(x, isBack ? [...before, last - 1, last, last - 2] : [...before, last, last - 2, last - 1]);
}

const formats = {
  ONNX: (program: Program, x: tf.Tensor) => {
    const found = runOnnx(Buffer.concat(onnxFile(program, {})), new Map([['x', turned(x, false)]])).get('y');
    return turned(found as tf.Tensor, true);
  },
  SavedModel: (program: Program, x: tf.Tensor) =>
    runSavedModel(Buffer.concat(savedModelFile(program)), new Map([['x', x]])).get('y') as tf.Tensor,
};

for (const [format, run] of Object.entries(formats)) {
  test(`layers exported to ${format} compute the same outputs as in Thaw`, async () => {
    const segmented = await Promise.all(clipModelNames.map(segmentedCase));
    for (const one of [...layerCases, ...frozenCases, ...clipCases, ...tokenCases, ...segmented]) {
      const { input } = caseValues(one);
      const found = tf.tidy(() => run(programOf(one), tf.tensor(input.data, [...input.shape])).dataSync());
      const distance = relativeDistance(found as Float32Array, layerOutput(one).get('output') ?? []);
      assert.ok(distance <= tolerance, `${one.name}: ${distance.toExponential(1)} of its norm apart`);
    }
  });
}
