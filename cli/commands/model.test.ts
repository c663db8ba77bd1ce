import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { readLayersModelFile } from '@thaw/models/keras/layers-model-file.ts';
import { writeKerasArchive } from '@thaw/models/keras/write-archive.ts';
import type { ModelSummary } from '@thaw/plan/model-summary.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { displayWidth } from '@thaw/terminal/display-width.ts';
import { functional, kerasInput, kerasLayer } from '../../test/support/fixtures/keras-topology.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { serveHttp } from '../../test/support/loopback-server.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { modelCommand } from './model.ts';

const folder = await temporaryFolder({ after });
before(async () => {
  await writeTinyModel(path.join(folder, 'tiny'));
  await writeOpenModel('open.json');
});

async function inspect(...args: string[]): Promise<string> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  await modelCommand(world).parseAsync(['inspect', ...args], { from: 'user' });
  return world.stdoutText();
}

const inspected = async (...args: string[]): Promise<ModelSummary> =>
  JSON.parse(await inspect(...args, '--json')) as ModelSummary;

/** Takes images of any size and has no weights. */
async function writeOpenModel(name: string): Promise<void> {
  const layers = [kerasInput([null, null, 3]), kerasLayer('MaxPooling2D', 'pool', ['input'])];
  const modelJson = { modelTopology: functional(layers), weightsManifest: [] };
  await writeFile(path.join(folder, name), JSON.stringify(modelJson));
}

describe('thaw model inspect', () => {
  it('lists each backbone block with its output layer and output shape', async () => {
    const summary = await inspected('tiny');
    assert.deepEqual(
      summary.blocks.map(({ name, last, cut, outputShape }) => [name, last, cut, outputShape.join(' x ')]),
      [
        ['block1', 3, 'block1_relu', '12 x 12 x 8'],
        ['block2', 2, 'block2_relu', '6 x 6 x 16'],
        ['block3', 1, 'block3_conv', '6 x 6 x 16'],
      ],
    );
    const { parameters, parametersToCut, layers, blocks, cut } = summary;
    assert.equal(cut, 'block3_conv');
    assert.equal(
      parametersToCut,
      blocks.reduce((sum, block) => sum + block.parameters, 0),
    );
    const replaced = layers.filter(({ kept }) => !kept);
    assert.equal(
      parameters - parametersToCut,
      replaced.reduce((sum, layer) => sum + layer.parameters, 0),
    );
    assert.ok(parameters > parametersToCut);
  });

  it('lists only the blocks up to the layer given with --cut', async () => {
    const { blocks, cut } = await inspected('file:tiny/model.json', '--cut', 'block2_relu');
    assert.deepEqual([cut, blocks.map(({ name, last }) => [name, last])], ['block2_relu', [['block1', 2], ['block2', 1]]]); // biome-ignore format: one list
  });

  it('marks the output of a residual block as a valid --cut layer, but not the layers inside the block', async () => {
    const { layers } = await inspected('builtin:resnet50');
    const marked = (name: string): boolean | undefined =>
      layers.find((layer) => layer.path === `backbone/${name}`)?.cutPoint;
    const names = ['pool1_pool', 'conv2_block1_1_conv', 'conv2_block1_3_bn', 'conv2_block1_out'];
    assert.deepEqual(names.map(marked), [true, false, false, true]);
  });

  it('shows the parameter count, input size and preprocessing of a built-in model', async () => {
    const { parameters, preprocessing, input } = await inspected('builtin:mobilenetV2');
    assert.deepEqual([parameters, preprocessing, input], [2_257_984, pixelPresets.tf, { height: 224, width: 224 }]);
  });

  it('gives a hint about preprocessing if the model does not specify any', async () => {
    const { preprocessing, likelyPreprocessing } = await inspected('tiny');
    assert.equal(preprocessing, null);
    assert.match(likelyPreprocessing ?? '', /documentation/);
  });

  for (const source of ['builtin:efficientnetB0', 'builtin:inceptionV3', 'example:nsfwjs-mobilenet-v2', 'tiny']) {
    it(`fits the output for ${source} into 80 columns, including --layers`, async () => {
      const text = await inspect(source, '--layers');
      for (const line of text.split('\n')) assert.ok(displayWidth(line) <= 80, line);
      const { layers, blocks } = await inspected(source);
      for (const { last } of blocks) assert.match(text, new RegExp(`^ +${last}  `, 'm'));
      assert.equal(text.split('\n').filter((line) => /^\|? +\S*(backbone|…)/.test(line)).length, layers.length);
    });
  }

  it("downloads a model from a URL and prints the model's SHA-256 checksum", async (context) => {
    const source = (await readLayersModelFile('tiny', folder)).topology;
    const graph = readLayersModel(source, { prefix: 'backbone' }).graph;
    const file = path.join(folder, 'served.keras');
    await writeKerasArchive(file, { graph, weights: initialWeights(graph.layers, 1), metadata: {} }, new Date(0));
    const bytes = await readFile(file);
    const host = await serveHttp(context, (_, response) => void response.writeHead(200, { etag: '"1"' }).end(bytes));
    const address = `http://${host}/served.keras`;
    const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
    await modelCommand(world).parseAsync(['inspect', address, '--json'], { from: 'user' });
    const { origin, blocks } = JSON.parse(world.stdoutText()) as ModelSummary;
    assert.equal(origin, `the Keras model served.keras, from ${address}`);
    assert.deepEqual(blocks, (await inspected('tiny')).blocks);
    const sha256 = createHash('sha256').update(bytes).digest('hex');
    assert.match(
      world.stderrText(),
      new RegExp(`^downloading ${address}\nwarning: ${address} .*ETag is "1".*#sha256=${sha256} .*\n$`),
    );
  });

  it('lists layers only with --layers', async () => {
    assert.match(await inspect('tiny'), /\n\d+ layers; --layers lists them\.\n$/);
    assert.doesNotMatch(await inspect('tiny'), /backbone\//);
  });

  it('applies --size and --frames to the input shape', async () => {
    assert.deepEqual((await inspected('builtin:vgg16', '--size', '64')).inputShape, [64, 64, 3]);
    assert.deepEqual((await inspected('tiny', '--frames', '4')).inputShape, [4, 24, 24, 3]);
  });

  it('uses the terminal width, or 80 columns for a pipe', async () => {
    for (const isTTY of [true, false]) {
      const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
      Object.assign(world.stdout, { isTTY, columns: 40 });
      await modelCommand(world).parseAsync(['inspect', 'tiny'], { from: 'user' });
      assert.equal(/^blocks up to .{28}/m.test(world.stdoutText()), !isTTY);
    }
  });

  it('computes layer shapes from --size if the model has no fixed input size', async () => {
    const { input, layers } = await inspected('open.json', '--size', '64');
    assert.deepEqual([input, layers.at(-1)?.outputShape], [{ height: 64, width: 64 }, [32, 32, 3]]);
  });
});

describe('thaw model inspect rejects invalid arguments', () => {
  const refused: readonly (readonly [args: string[], code: string, message: RegExp])[] = [
    [['missing.h5'], 'SourceNotFound', /^file:missing\.h5 does not exist/],
    [['builtin:vgg17'], 'JobInvalid', /^found "builtin:vgg17"; expected builtin:vgg16, /],
    [['tiny', '--cut', 'block9'], 'JobInvalid', /^--cut: .*"block9"; .*block3_conv/],
    [['builtin:vgg16', '--weights', 'none.h5'], 'SourceNotFound', /^--weights: file:none\.h5 does not exist/],
    [['open.json'], 'ModelInvalid', /batch_input_shape: .*expected known sizes; set --size$/],
  ];
  for (const [args, code, message] of refused) {
    it(args.join(' '), async () => {
      await assert.rejects(inspect(...args), { code, message });
    });
  }
});
