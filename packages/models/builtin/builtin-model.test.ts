import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { weightsFileName, writeLayersModel } from '../keras/write-layers-model.ts';
import type { ModelSource, ModelWeights } from '../sources/model-source.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { architectureOf } from './architectures.ts';
import { openBuiltinModel } from './builtin-model.ts';

const inputShape = [75, 75, 3];
const folder = await temporaryFolder({ after });

function open(name: string, weights?: ModelWeights, seed = 1): Promise<ModelSource> {
  return openBuiltinModel(name, { baseDirectory: folder, inputShape, weights, seed });
}

function graphOf(name: string, classes?: number): Graph {
  return (architectureOf(name) as NonNullable<ReturnType<typeof architectureOf>>).build({
    height: 75,
    width: 75,
    classes,
  });
}

/** Distinct weights from consecutive float bit patterns. Sampling this many would take seconds. */
function countedWeights({ layers }: Graph): Weights {
  let bits = 0x3c000000;
  const specs = layers.flatMap(({ weights }) => weights);
  return new Map(
    specs.map(({ name, shape }) => {
      const words = new Int32Array(shape.reduce((product, size) => product * size, 1));
      for (let i = 0; i < words.length; i++) words[i] = bits++;
      return [name, { shape, data: new Float32Array(words.buffer) }];
    }),
  );
}

/** Names as `rename` gives them. */
async function writeWeights(file: string, weights: Weights, rename = (name: string): string => name): Promise<string> {
  const renamed = new Map([...weights].map(([name, tensor]) => [rename(name), tensor]));
  await writeFile(path.join(folder, file), writeSafetensors(renamed));
  return `file:${file}`;
}

test("a built-in model loads weights by name and skips the file's classifier", async () => {
  const weights = countedWeights(graphOf('mobilenetV2', 10));
  const plain = (name: string): string => name.replace('backbone/', '');
  const source = await writeWeights('top.safetensors', weights, plain);
  const opened = await open('mobilenetV2', { source });
  assert.equal(opened.weights.has('backbone/predictions/kernel'), false);
  assert.equal(opened.weights.size, weights.size - 2);
  for (const [name, { data }] of opened.weights) assert.deepEqual(data, weights.get(name)?.data);
  assert.equal(opened.defaultCut, 'out_relu');
  assert.deepEqual(opened.warnings, undefined);
});

test('a built-in model ignores the head weights in a file that Thaw exported', async () => {
  const weights = new Map(countedWeights(graphOf('mobilenetV2')));
  weights.set('head/output/bias', { shape: [1], data: new Float32Array(1) });
  const opened = await open('mobilenetV2', { source: await writeWeights('thaw.safetensors', weights) });
  assert.equal(opened.weights.size, weights.size - 1);
});

test('a built-in model loads weights from a tfjs layers-model', async () => {
  const graph = graphOf('mobilenetV2');
  const weights = countedWeights(graph);
  const { modelJson, weightPieces } = writeLayersModel(graph, weights, {});
  await mkdir(path.join(folder, 'tfjs'));
  await writeFile(path.join(folder, 'tfjs', 'model.json'), JSON.stringify(modelJson));
  await writeFile(path.join(folder, 'tfjs', weightsFileName), weightPieces);
  assert.deepEqual([...(await open('mobilenetV2', { source: 'file:tfjs' })).weights], [...weights]);
});

test("InceptionV3 weights load even if the file's layer numbering is offset, as in conv2d_94", async () => {
  const weights = countedWeights(graphOf('inceptionV3'));
  const later = (name: string): string =>
    name.replace(/^backbone\/(conv2d|batch_normalization)(?:_(\d+))?\//, (_, base, count = 0) => {
      return `${base}_${Number(count) + 94}/`;
    });
  const opened = await open('inceptionV3', { source: await writeWeights('later.safetensors', weights, later) });
  for (const [name, { data }] of weights) assert.deepEqual(opened.weights.get(name)?.data, data, name);
});

test('EfficientNet adapts its input rescaling when the official ImageNet weights are loaded', async () => {
  const weights = new Map(countedWeights(graphOf('efficientnetB0')));
  const rescalings = async (file: string): Promise<number> => {
    const { graph } = await open('efficientnetB0', { source: await writeWeights(file, weights) });
    return graph.layers.filter(({ kind }) => kind === 'Rescaling').length;
  };
  assert.equal(await rescalings('own.safetensors'), 1);
  const variance = { shape: [3], data: Float32Array.of(0.229, 0.224, 0.225) };
  weights.set('backbone/normalization/variance', variance);
  assert.equal(await rescalings('published.safetensors'), 2);
});

test('a built-in model without pretrained weights is initialized from the seed, with a warning', async () => {
  const [first, again, other] = [
    await open('mobilenetV2', { none: {} }, 1),
    await open('mobilenetV2', { none: {} }, 1),
    await open('mobilenetV2', { none: {} }, 2),
  ];
  assert.equal(first.digest, again.digest);
  assert.notEqual(first.digest, other.digest);
  assert.match(first.warnings?.join() ?? '', /^builtin:mobilenetV2 starts from random weights/);
  assert.match(first.origin, /from random weights \(seed 1\): not pretrained/);
});

async function writeTorch(file: string, names: readonly string[]): Promise<void> {
  const tensors = names.map((name) => [name, { shape: [1, 1, 1, 1], data: new Float32Array(1) }] as const);
  await writeFile(path.join(folder, file), writeSafetensors(new Map(tensors)));
}

test('a safetensors file is rejected as a model source, with advice to name an architecture', async () => {
  await assert.rejects(openModelSource('file:some.safetensors', { baseDirectory: folder }), {
    code: 'NotSupported',
    message: /some\.safetensors: .*builtin:NAME.*model\.weights\.source/,
  });
});

const refused: readonly (readonly [what: string, name: string, weights: ModelWeights | undefined, message: RegExp])[] =
  [
    ['a job that specifies no weights', 'vgg16', undefined, /^spec\.model: found builtin:vgg16 without weights/],
    [
      'an unknown architecture',
      'vgg',
      { none: {} },
      /^spec\.model\.source: found "builtin:vgg"; expected builtin:vgg16, /,
    ],
    [
      'a missing safetensors file',
      'vgg16',
      { source: 'file:no.safetensors' },
      /^spec\.model\.weights\.source: file:no\.safetensors cannot be read: ENOENT/,
    ],
    [
      'a missing Keras file',
      'vgg16',
      { source: 'file:no.h5' },
      /^spec\.model\.weights\.source: file:no\.h5 does not exist/,
    ],
    ['a missing folder', 'vgg16', { source: 'file:no' }, /^spec\.model\.weights\.source: file:no does not exist/],
    [
      'a pickle',
      'resnet50',
      { source: 'file:resnet50.pth' },
      /^spec\.model\.weights\.source: file:resnet50\.pth: .*pickle.*safetensors/,
    ],
    [
      'PyTorch names for an architecture without a torchvision variant',
      'vgg16',
      { source: 'file:torch.safetensors' },
      /^spec\.model\.weights\.source: torch\.safetensors: .*\(layer1\.0\.conv3\.weight.*builtin:vgg16; .*builtin:resnet50/,
    ],
    [
      'PyTorch names of another architecture',
      'resnet50',
      { source: 'file:resnet18.safetensors' },
      /^spec\.model\.weights\.source: resnet18\.safetensors: .*PyTorch.*\(fc\.bias, layer1\.0\.conv1\.weight/,
    ],
    [
      'torchvision weights with missing and extra tensors',
      'resnet50',
      { source: 'file:torch.safetensors' },
      /^spec\.model\.weights\.source: torch\.safetensors: weights do not fit .*\n.*conv1\.weight is missing/,
    ],
    [
      'a NaN weight',
      'vgg16',
      { source: 'file:nan.safetensors' },
      /^spec\.model\.weights\.source: nan\.safetensors: block1_conv1\/bias: found NaN at element 1; expected finite weights$/,
    ],
    [
      'weights of another architecture',
      'vgg16',
      { source: 'file:other.safetensors' },
      /^spec\.model\.weights\.source: other\.safetensors: weights do not fit .*\n.*block1_conv1 is missing/,
    ],
  ];

for (const [what, name, weights, message] of refused) {
  test(`opening a built-in model fails for ${what}`, async () => {
    await writeTorch('torch.safetensors', ['layer1.0.conv3.weight', 'layer9.0.conv1.weight']);
    await writeTorch('resnet18.safetensors', ['layer1.0.conv1.weight', 'fc.bias']);
    await writeWeights(
      'nan.safetensors',
      new Map([['block1_conv1/bias', { shape: [2], data: Float32Array.of(0, Number.NaN) }]]),
    );
    await writeWeights('other.safetensors', initialWeights(graphOf('mobilenetV2').layers.slice(0, 3), 3));
    await assert.rejects(open(name, weights), { message });
  });
}
