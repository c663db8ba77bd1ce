import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import type { File } from 'h5wasm';
import {
  type Floats,
  floats,
  groupAt,
  hdf5Bytes,
  putArray,
  putLegacyLayer,
  putTexts,
  type Write,
} from '../../../test/support/fixtures/hdf5-bytes.ts';
import {
  convolution,
  functional,
  type KerasLayer,
  kerasInput,
  kerasLayer,
} from '../../../test/support/fixtures/keras-topology.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type ZipEntry, zipBytes } from '../../../test/support/fixtures/zip-bytes.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { isKerasFile, readKerasWeights } from './keras-file.ts';

const topology = functional([kerasInput(), convolution('conv', ['input']), convolution('last', ['conv'])]);
const first = { 'conv/kernel:0': floats([3, 3, 3, 4], 0.25), 'conv/bias:0': floats([4]) };
const last = { 'last/kernel:0': floats([3, 3, 4, 4]), 'last/bias:0': floats([4]) };
type Layers = Readonly<Record<string, Readonly<Record<string, Floats>>>>;

/** A whole model in the older layout. */
function legacy(layers: Layers = { conv: first, last }, model: KerasLayer = topology): Write {
  return (file) => {
    file.create_attribute('model_config', JSON.stringify(model));
    const weights = file.create_group('model_weights');
    putTexts(weights, 'layer_names', ['input', ...Object.keys(layers)]);
    for (const [name, arrays] of Object.entries({ input: {}, ...layers })) putLegacyLayer(weights, name, arrays);
  };
}

const changed = (arrays: Readonly<Record<string, Floats>>): Write => legacy({ conv: { ...first, ...arrays }, last });

/** A group of Keras 3 per layer, below `layers`. */
const keras3: Write = (file) => {
  file.create_group('layers');
  for (const [group, name, arrays] of [
    ['conv2d', 'conv', Object.values(first)],
    ['conv2d_1', 'last', Object.values(last)],
  ] as const) {
    file.create_group(`layers/${group}`);
    const vars = file.create_group(`layers/${group}/vars`);
    vars.create_attribute('name', name);
    for (const [i, array] of arrays.entries()) putArray(vars, String(i), array);
  }
};

async function archive(change: (entries: readonly ZipEntry[]) => readonly ZipEntry[] = (same) => same) {
  return zipBytes(
    change([
      { name: 'metadata.json', content: '{"keras_version": "3.0.0"}' },
      { name: 'config.json', content: JSON.stringify(topology), deflate: true },
      { name: 'model.weights.h5', content: await hdf5Bytes(keras3) },
    ]),
  );
}
const withEntry = (name: string, said: Partial<ZipEntry>): Promise<Uint8Array> =>
  archive((entries) => entries.map((entry) => (entry.name === name ? { ...entry, ...said } : entry)));
const withEntries = (...more: ZipEntry[]): Promise<Uint8Array> => archive((entries) => [...entries, ...more]);

/** A file of a few kilobytes that declares 4 TB. */
const vast: Write = (file) => {
  legacy()(file);
  const group = groupAt(file, 'model_weights/conv/conv');
  group.create_dataset({
    name: 'vast',
    data: new Float32Array(4),
    shape: [2, 2],
    maxshape: [null, null],
    chunks: [2, 2],
  });
  const dataset = group.get('vast');
  assert.ok(dataset && 'resize' in dataset);
  dataset.resize([1_000_000, 1_000_000]);
  const conv = groupAt(file, 'model_weights/conv');
  conv.delete_attribute('weight_names');
  putTexts(conv, 'weight_names', ['conv/vast']);
};

function linked(link: (file: File) => void): Write {
  return (file) => {
    legacy({ conv: first })(file);
    const weights = groupAt(file, 'model_weights');
    weights.delete_attribute('layer_names');
    putTexts(weights, 'layer_names', ['conv', 'last']);
    link(file);
  };
}

const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`;

const nan = new Float32Array(4).fill(0.5);
nan[2] = Number.NaN;

const bytesOf = (text: string): Uint8Array => Buffer.from(text);

const refused: readonly (readonly [what: string, bytes: () => Promise<Uint8Array>, message: RegExp])[] = [
  ['an empty file', async () => bytesOf(''), /^m\.h5 .*valid HDF5 file: /],
  ['a text file', async () => bytesOf('a'.repeat(5000)), /^m\.h5 .*valid HDF5 file: .*signature/],
  [
    'a truncated file',
    async () => (await hdf5Bytes(legacy())).slice(0, -100),
    /^m\.h5 .*valid HDF5 file: truncated file: /,
  ],
  [
    'a file with a zeroed section',
    async () => (await hdf5Bytes(legacy())).fill(0, 1000, 3000),
    /^m\.h5 .*valid HDF5 file: /,
  ],
  [
    'an HDF5 file that is not a model',
    () => hdf5Bytes((file) => putArray(file, 'x', floats([2]))),
    /^m\.h5: .*layer_names .*"layers"/,
  ],
  ['weights without an architecture', () => hdf5Bytes(keras3), /m\.h5 .*no architecture.*model\.save\(\)/],
  [
    'a config that is not JSON',
    () => hdf5Bytes((file) => file.create_attribute('model_config', '{"class_name": ')),
    /^m\.h5: model_config .*valid JSON: /,
  ],
  [
    'a config that is nested too deeply',
    () => hdf5Bytes((file) => file.create_attribute('model_config', nested(100_000))),
    /^m\.h5: model_config: .*nested 200\b/,
  ],
  ['a listed layer without a group', () => hdf5Bytes(linked(() => undefined)), /^m\.h5: layer_names .*"last"/],
  [
    'a layer that links to another file',
    () => hdf5Bytes(linked((file) => file.create_external_link('/etc/passwd', 'x', 'model_weights/last'))),
    /^m\.h5: model_weights\/last: .*link .*\/etc\/passwd/,
  ],
  [
    'a broken link',
    () => hdf5Bytes(linked((file) => file.create_soft_link('/gone', 'model_weights/last'))),
    /^m\.h5: model_weights\/last: .*broken link/,
  ],
  [
    'numeric layer names',
    () => hdf5Bytes((file) => file.create_attribute('layer_names', new Int32Array([1]))),
    /^m\.h5: layer_names: .*non-string/,
  ],
  [
    'a float64 array',
    () => hdf5Bytes(changed({ 'conv/bias:0': [[4], new Float64Array(4)] })),
    /^m\.h5: model_weights\/conv\/conv\/bias:0: found type <d; expected float32 \(<f\)$/,
  ],
  [
    'an integer array',
    () => hdf5Bytes(changed({ 'conv/bias:0': [[4], new Int32Array(4)] })),
    /conv\/bias:0: found type <i; expected float32/,
  ],
  [
    'a NaN weight',
    () => hdf5Bytes(changed({ 'conv/bias:0': [[4], nan] })),
    /^m\.h5: model_weights\/conv\/conv\/bias:0: found NaN at element 2; expected finite weights$/,
  ],
  [
    'an infinite weight',
    () => hdf5Bytes(changed({ 'conv/bias:0': floats([4], Number.NEGATIVE_INFINITY) })),
    /conv\/bias:0: found -Infinity at element 0; expected finite weights$/,
  ],
  ['an array larger than the file', () => hdf5Bytes(vast), /conv\/vast: .*\[1000000,1000000\], 4000000000000 bytes/],
  [
    'an unknown layer class',
    () => hdf5Bytes(legacy({}, functional([kerasInput(), kerasLayer('Lambda', 'magic', ['input'])]))),
    /^backbone\/magic: layer class "Lambda" is not supported; known classes: InputLayer, /,
  ],
  [
    'missing, unexpected or mismatched weights',
    () => hdf5Bytes(legacy({ conv: { ...first, 'conv/bias:0': floats([5]) }, other: first })),
    /^m\.h5: .*\n {2}backbone\/conv\/bias: .*\[5\].*\[4\]\n {2}backbone\/last .*missing \(kernel, bias\)\n {2}other\/conv .*no layer$/,
  ],
  ['a truncated archive', async () => (await archive()).slice(0, -30), /^m\.h5 .*valid zip archive: /],
  [
    'an archive without weights',
    () => archive((entries) => entries.slice(0, 2)),
    /^m\.h5: found metadata\.json, config\.json; expected model\.weights\.h5 in a \.keras archive$/,
  ],
  ['an empty archive', () => archive(() => []), /^m\.h5: found nothing; expected config\.json/],
  [
    'an archive of unrelated files',
    () => archive(() => [...'abcdef'].map((name) => ({ name, content: '' }))),
    /^m\.h5: found a, b, c, d, e; expected config\.json/,
  ],
  [
    'an archive with weights in the Keras 2 layout',
    async () => withEntry('model.weights.h5', { content: await hdf5Bytes(legacy()) }),
    /^m\.h5: model\.weights\.h5: .*"layers".*Keras 3/,
  ],
  [
    'an oversized config',
    () => withEntry('config.json', { content: randomBytes(340_000), said: { unpackedBytes: 2 ** 26 + 1 } }),
    /^m\.h5: config\.json: found 67108865 bytes; expected at most 67108864$/,
  ],
  ['an archive without a config', () => archive(([one]) => (one ? [one] : [])), /expected config\.json/],
  [
    'a truncated config',
    () => withEntry('config.json', { content: '{"class_name": ' }),
    /^m\.h5: config\.json .*valid JSON: /,
  ],
  [
    'a config in an archive that is nested too deeply',
    () => withEntry('config.json', { content: nested(100_000), deflate: false }),
    /^m\.h5: config\.json: .*nested 200\b/,
  ],
  [
    'an activation that Keras 3 defines differently',
    () => withEntry('config.json', { content: JSON.stringify(topology).replace('{', '{"activation":"hard_sigmoid",') }),
    /^m\.h5: .*hard_sigmoid .*Keras 3\.0\.0/,
  ],
  [
    'a duplicate zip entry',
    () => withEntries({ name: 'config.json', content: '{}' }),
    /^m\.h5: found two entries called config\.json; expected one$/,
  ],
  [
    'a zip entry with path traversal',
    () => withEntries({ name: '../../evil', content: '' }),
    /^m\.h5 .*valid zip archive: invalid relative path: \.\.\/\.\.\/evil$/,
  ],
  [
    'a zip entry with an absolute path',
    () => withEntries({ name: '/etc/evil', content: '' }),
    /absolute path: \/etc\/evil$/,
  ],
  [
    'a zip bomb',
    () => withEntries({ name: 'assets/bomb', content: new Uint8Array(1_000_000), deflate: true }),
    /^m\.h5: assets\/bomb: .*1000000 bytes .*at most 200$/,
  ],
  [
    'an entry longer than its declared size',
    () => withEntry('config.json', { said: { unpackedBytes: 100 } }),
    /^m\.h5 .*valid zip archive: too many bytes in the stream/,
  ],
  [
    'a wrong checksum of compressed text',
    () => withEntry('config.json', { said: { crc: 1 } }),
    /^m\.h5: config\.json: found checksum \d+; expected 1$/,
  ],
  [
    'a wrong checksum of the weights',
    () => withEntry('model.weights.h5', { said: { crc: 1 } }),
    /^m\.h5: model\.weights\.h5: found checksum \d+; expected 1$/,
  ],
  [
    'an encrypted entry',
    () => withEntry('config.json', { said: { flags: 0x801 } }),
    /^m\.h5: config\.json: .*encrypted/,
  ],
  [
    'too many entries',
    () => withEntries(...Array.from({ length: 1000 }, (_, i) => ({ name: `assets/${i}`, content: '' }))),
    /^m\.h5: found 1003 entries; expected at most 1000$/,
  ],
  [
    'weights that are not HDF5',
    () => withEntry('model.weights.h5', { content: 'weights' }),
    /^m\.h5 .*valid HDF5 file: /,
  ],
];

for (const [what, bytes, message] of refused) {
  test(`opening a Keras file fails for ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    await writeFile(path.join(folder, 'm.h5'), await bytes());
    await assert.rejects(openModelSource('file:m.h5', { baseDirectory: folder }), { code: 'ModelInvalid', message });
  });
}

test('opening a Keras file fails with SourceNotFound if the path is missing or is a folder', async (context) => {
  const baseDirectory = await temporaryFolder(context);
  const notFound = { code: 'SourceNotFound', message: /file:gone\.keras does not exist .*\/gone\.keras/ };
  await assert.rejects(openModelSource('file:gone.keras', { baseDirectory }), notFound);
  const folder = { code: 'SourceNotFound', message: /not a file/ };
  await assert.rejects(readKerasWeights(baseDirectory), folder);
});

const whole: readonly (readonly [what: string, bytes: () => Promise<Uint8Array>])[] = [
  ['the Keras 2 HDF5 layout', () => hdf5Bytes(legacy())],
  [
    'the Keras 2 HDF5 layout with reordered arrays',
    () =>
      hdf5Bytes(
        legacy({ last, conv: { 'conv/bias:0': first['conv/bias:0'], 'conv/kernel:0': first['conv/kernel:0'] } }),
      ),
  ],
  ['a .keras archive', () => archive()],
  ['an archive with compressed weights', () => withEntry('model.weights.h5', { deflate: true })],
  [
    'a file with Keras 1 weight names',
    () =>
      hdf5Bytes(
        legacy({
          conv: { 'conv_W_1:0': first['conv/kernel:0'], 'conv_b_1:0': first['conv/bias:0'] },
          last: { 'last_W_1:0': last['last/kernel:0'], 'last_b_1:0': last['last/bias:0'] },
        }),
      ),
  ],
  [
    'a file whose layer names span several attributes',
    () =>
      hdf5Bytes((file) => {
        legacy()(file);
        const weights = groupAt(file, 'model_weights');
        weights.delete_attribute('layer_names');
        putTexts(weights, 'layer_names0', ['conv']);
        putTexts(weights, 'layer_names1', ['last']);
      }),
  ],
];

for (const [what, bytes] of whole) {
  test(`a Keras model loads from ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    const content = await bytes();
    await writeFile(path.join(folder, 'm.h5'), content);
    const { weights, graph, digest } = await openModelSource('file:m.h5', { baseDirectory: folder });
    assert.deepEqual(
      [...weights].map(([name, { data, shape }]) => [name, data[0], shape]),
      [
        ['backbone/conv/kernel', 0.25, [3, 3, 3, 4]],
        ['backbone/conv/bias', 0.5, [4]],
        ['backbone/last/kernel', 0.5, [3, 3, 4, 4]],
        ['backbone/last/bias', 0.5, [4]],
      ],
    );
    assert.equal(graph.output, 'backbone/last');
    const { layers } = await readKerasWeights(path.join(folder, 'm.h5'));
    assert.deepEqual(layers.map(({ name }) => name).sort(), ['conv', 'last']);
    await writeFile(path.join(folder, 'other.h5'), await hdf5Bytes(changed({ 'conv/bias:0': floats([4], 0.75) })));
    const [again, other] = await Promise.all(
      ['file:m.h5', 'file:other.h5'].map((source) => openModelSource(source, { baseDirectory: folder })),
    );
    assert.equal(again?.digest, digest);
    assert.notEqual(other?.digest, digest);
  });
}

test('a Keras file is recognized by its extension, ignoring case', () => {
  const sources = ['file:m.h5', 'file:m.HDF5', 'file:m.keras', 'file:m.h5/model.json', 'hf:owner/m.h5'];
  assert.deepEqual(sources.map(isKerasFile), [true, true, true, false, false]);
});

test('Keras files with equal weights but different activations have different digests', async (context) => {
  const file = path.join(await temporaryFolder(context), 'm.h5');
  const digestWith = async (activation: string) => {
    const model = functional([kerasInput(), convolution('conv', ['input'], 4, { activation })]);
    await writeFile(
      file,
      await hdf5Bytes((root) => {
        legacy({ conv: first }, model)(root);
        root.create_attribute('keras_version', '2.13.1');
      }),
    );
    return (await readKerasWeights(file)).digest;
  };
  assert.notEqual(await digestWith('hard_sigmoid'), await digestWith('relu'));
});

test('Keras weights files that differ in a layer name, array name or shape have different digests', async (context) => {
  const file = path.join(await temporaryFolder(context), 'm.h5');
  const digests = new Set<string>();
  for (const [layer, array, shape] of [
    ['a', 'bias', [2]],
    ['b', 'bias', [2]],
    ['a', 'gamma', [2]],
    ['a', 'bias', [1, 2]],
  ] as const) {
    const write: Write = (root) => {
      putTexts(root, 'layer_names', [layer]);
      putLegacyLayer(root, layer, { [array]: floats(shape) });
    };
    await writeFile(file, await hdf5Bytes(write));
    digests.add((await readKerasWeights(file)).digest);
  }
  assert.equal(digests.size, 4);
});
