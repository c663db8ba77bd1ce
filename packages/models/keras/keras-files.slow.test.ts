import assert from 'node:assert/strict';
import { closeSync, openSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import { clipCases, frozenClipCases } from '../../../test/support/clip-cases.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { chain, frozenCases, type LayerCase, layerCases } from '../../../test/support/layer-cases.ts';
import { caseValues } from '../../../test/support/layer-gradients.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { writeHdf5, writeHdf5File } from './hdf5-file.ts';
import { openKerasArchive } from './keras-archive.ts';
import { openBytes } from './keras-bytes.ts';
import { readKerasWeights } from './keras-file.ts';
import { withHdf5 } from './keras-hdf5.ts';
import { writeKerasArchive } from './write-archive.ts';
import { writeKerasH5 } from './write-h5.ts';

const folder = await temporaryFolder({ after });

const everyCase = [...layerCases, ...frozenCases, ...clipCases, ...frozenClipCases];
const inFolder = (name: string): string => path.join(folder, name);

const formats = {
  h5: (graph: Graph, weights: Weights) => writeKerasH5(inFolder('model.h5'), { graph, weights, metadata: {} }),
  keras: (graph: Graph, weights: Weights) =>
    writeKerasArchive(inFolder('model.keras'), { graph, weights, metadata: {} }, new Date(0)),
} as const;

/** What a layer computes depends on nothing else. */
const described = ({ layers }: Graph, name: (path: string) => string): Map<string, unknown> =>
  new Map(layers.map(({ path, kind, inputs, outputShape }) => [name(path), [kind, inputs.map(name), outputShape]]));

for (const [format, write] of Object.entries(formats)) {
  it(`every layer kind round-trips through .${format} with bitwise identical weights`, async () => {
    for (const layerCase of everyCase.filter(isExported)) {
      const { graph, name } = layerCase;
      const { weights } = caseValues(layerCase);
      await write(graph, weights);
      const read = await openModelSource(`file:model.${format}`, { baseDirectory: folder });
      const renamed = (path: string): string => `backbone/${kerasName(path)}`;
      assert.deepEqual(
        described(read.graph, (path) => path),
        described(graph, renamed),
        name,
      );
      for (const { path: layer, weights: specs } of graph.layers) {
        for (const { name: weight } of specs) {
          const found = read.weights.get(`${renamed(layer)}${weight.slice(layer.length)}`);
          assert.deepEqual(found, weights.get(weight), `${name}: ${weight}`);
        }
      }
    }
    assert.deepEqual(
      (await readdir(folder)).filter((name) => name.endsWith('.part')),
      [],
    );
  });
}

/** hard_sigmoid is refused. */
function isExported({ graph }: LayerCase): boolean {
  return graph.layers.every(({ config }) => config.activation !== 'hard_sigmoid');
}

it('exported files include the metadata that Keras needs to load them, such as the Keras version', async () => {
  const one = chain(
    'x',
    [
      ['Normalization', { axis: -1 }],
      ['Normalization', { axis: -1, mean: [0, 0], variance: [1, 1] }],
    ],
    [2],
  );
  const { weights } = caseValues(one);
  await formats.h5(one.graph, weights);
  await formats.keras(one.graph, weights);
  const [h5, archive] = [openBytes(inFolder('model.h5'), 'h5'), openBytes(inFolder('model.keras'), 'keras')];
  try {
    await withHdf5(h5, 'h5', (root) => {
      for (const group of [root, root.group('model_weights')]) {
        assert.deepEqual([group?.attribute('keras_version'), group?.attribute('backend')], ['2.15.0', 'tensorflow']);
      }
      const names = ['mean', 'variance', 'count'].map((name) => `x_layer0/${name}:0`);
      assert.deepEqual(root.group('model_weights/x_layer0')?.attribute('weight_names'), names);
      assert.deepEqual(root.group('model_weights/x_layer1')?.attribute('weight_names'), []);
      assert.deepEqual(root.group('model_weights/top_level_model_weights')?.attribute('weight_names'), []);
    });
    const { metadata, weights: stored } = await openKerasArchive(archive, 'keras');
    assert.match(JSON.stringify(metadata), /^{"keras_version":"3\.[\d.]+","date_saved":"1970-01-01@00:00:00"/);
    const keys = await withHdf5(stored, 'keras', (root) =>
      ['normalization', 'normalization_1'].map((layer) => root.group(`layers/${layer}/vars`)?.keys()),
    );
    assert.deepEqual(keys, [['0', '1', '2'], []]);
  } finally {
    h5.close();
    archive.close();
  }
});

it("Thaw's metadata round-trips through both .h5 and .keras files", async () => {
  const content = {
    graph: chain('x', [['ReLU']], [2]).graph,
    weights: new Map(),
    metadata: { cut: 'a', labels: ['é'] },
  };
  await writeKerasH5(inFolder('noted.h5'), content);
  await writeKerasArchive(inFolder('noted.keras'), content, new Date(0));
  for (const name of ['noted.h5', 'noted.keras']) {
    assert.deepEqual((await readKerasWeights(inFolder(name))).metadata, content.metadata, name);
  }
});

it('HDF5 arrays with the same path prefix are written to the same group', async (context) => {
  const file = inFolder('groups.h5');
  await writeHdf5File(file, (root) => {
    for (const name of ['a/b/one', 'a/b/two']) root.array(name, { shape: [1], data: Float32Array.of(1) });
  });
  const bytes = openBytes(file, file);
  context.after(bytes.close);
  assert.deepEqual(await withHdf5(bytes, file, (root) => root.group('a/b')?.keys()), ['one', 'two']);
});

it('a list of layer names that is too long for one HDF5 attribute round-trips', async () => {
  const names = Array.from({ length: 3000 }, (_, i) => `a_layer_with_a_rather_long_name_${i}`);
  const file = inFolder('list.h5');
  await writeHdf5File(file, (root) => root.list('layer_names', names));
  const bytes = openBytes(file, file);
  try {
    await withHdf5(bytes, file, (root) => assert.deepEqual(root.attribute('layer_names'), names));
  } finally {
    bytes.close();
  }
});

it('non-ASCII names round-trip through an HDF5 list attribute', async (context) => {
  const [file, names] = [inFolder('names.h5'), ['größe', '入力層']];
  await writeHdf5File(file, (root) => root.list('layer_names', names));
  const bytes = openBytes(file, file);
  context.after(bytes.close);
  assert.deepEqual(await withHdf5(bytes, file, (root) => root.attribute('layer_names')), names);
});

it('the HDF5 writer reports the file system error if the file cannot be written', async () => {
  const file = inFolder('closed.h5');
  await writeFile(file, '');
  const descriptor = openSync(file, 'r');
  try {
    const write = writeHdf5(descriptor, (root) => root.text('name', 'value'));
    await assert.rejects(write, { syscall: /^(write|ftruncate)$/ });
  } finally {
    closeSync(descriptor);
  }
});
