// builtin:resnet50 with torchvision weights matches torchvision at the stem and at every block, for even and odd sizes,
// which Keras and PyTorch pad differently. resnet50.py generates resnet50.golden.json.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../support/tensorflow.ts';
import { assertSame, type Output, run, type Sampled, type TorchShapes, torchState } from './synthetic-weights.ts';

interface Golden {
  readonly shapes: TorchShapes;
  readonly settings: {
    readonly convolutions: Readonly<Record<string, readonly [stride: number[], padding: number[], bias: boolean]>>;
    readonly epsilons: readonly number[];
  };
  readonly cases: readonly {
    readonly height: number;
    readonly width: number;
    readonly outputs: Readonly<Record<string, Sampled>>;
  }[];
}

const golden = JSON.parse(await readFile(path.join(import.meta.dirname, 'resnet50.golden.json'), 'utf8')) as Golden;
const skip = await skipWithoutTensorflow();

const folder = await temporaryFolder({ after });

describe("builtin:resnet50 with torchvision's weights", { skip }, () => {
  before(async () => {
    await writeFile(path.join(folder, 'resnet50.safetensors'), writeSafetensors(torchState(golden.shapes)));
  });

  const open = (height: number, width: number): Promise<ModelSource> =>
    openModelSource('builtin:resnet50', {
      baseDirectory: folder,
      inputShape: [height, width, 3],
      weights: { source: 'file:resnet50.safetensors' },
    });

  for (const { height, width, outputs } of golden.cases) {
    it(`matches torchvision's output at every block for ${height} x ${width}`, async () => {
      const { graph, weights } = await open(height, width);
      const found = run({ graph, weights }, Object.keys(outputs).map(thawLayer));
      for (const [name, sampled] of Object.entries(outputs)) {
        assertSame(name, found.get(thawLayer(name)) as Output, sampled);
      }
    });
  }

  it('has the same strides, padding, biases, epsilon and preprocessing as torchvision', async () => {
    const { graph, preprocessing, origin } = await open(64, 64);
    for (const [name, [stride, padding, bias]] of Object.entries(golden.settings.convolutions)) {
      const layer = layerOf(graph, thawLayer(name));
      const input = layerOf(graph, layer.inputs[0] as string);
      const pad = input.kind === 'ZeroPadding2D' ? (input.config.padding as number[][]).map(([side]) => side) : [0, 0];
      const { strides = [1, 1], padding: own = 'valid', use_bias: biased = true } = layer.config;
      assert.deepEqual([strides, pad, own, biased], [stride, padding, 'valid', bias], name);
    }
    const normalizations = graph.layers.filter(({ kind }) => kind === 'BatchNormalization');
    assert.deepEqual([...new Set(normalizations.map(({ config }) => config.epsilon))], golden.settings.epsilons);
    assert.deepEqual(preprocessing, pixelPresets.torch);
    assert.equal(origin, 'resnet50 as in torchvision, with the weights of resnet50.safetensors');
  });
});

function layerOf(graph: Graph, path: string): Graph['layers'][number] {
  return graph.layers.find((layer) => layer.path === path) ?? assert.fail(`no layer ${path}`);
}

/** Maps torchvision's modules to the builtin's layers. */
function thawLayer(name: string): string {
  if (name === 'maxpool') return 'backbone/pool1_pool';
  if (name === 'conv1') return 'backbone/conv1_conv';
  const [layer = '', block = '', part, index] = name.split('.');
  const place = `backbone/conv${Number(layer.slice(5)) + 1}_block${Number(block) + 1}`;
  if (part === undefined) return `${place}_out`;
  return part === 'downsample' ? `${place}_${index}_conv` : `${place}_${part.slice(4)}_conv`;
}
