import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { videoBlocks } from '@thaw/cli/doctor/self-test/check-compilation.ts';
import { adapterKernels } from '@thaw/graph/adapters/adapters.ts';
import { upToEmbedding, wholePrefix } from '@thaw/graph/embedding-output.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { withoutRepeatedBlocks } from '@thaw/training/compile-check/short-model.ts';
import { skipWithoutEngine } from '../../../test/support/needed-parts.ts';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
import { createEngine } from '../create-engine.ts';
import { type Device, liveDeviceTensors } from '../device/device.ts';
import type { EngineModel, StageProgramOptions } from '../engine.ts';

const graph = videoBlocks({ heads: 1, side: 2 });
const tokens = Float32Array.from({ length: 2 * 48 * 64 }, (_, i) => Math.sin(i * i));
const after = (layer: string) => wholePrefix(upToEmbedding(graph, `backbone/${layer}`));

async function aModel(compileMode: CompileMode): Promise<EngineModel> {
  process.env.THAW_TEST_DEVICE_PATH = '1';
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0, compileMode });
  return engine.loadModel(graph, initialWeights(graph.layers, 0), (ops) => ops.tensor(tokens, [2, 48, 64]));
}

function gradientOf(model: EngineModel, options: Partial<StageProgramOptions> = {}): Float32Array {
  const trainable = (model.graph.adapters ?? []).flatMap(adapterKernels);
  const loss = { kind: 'crossEntropy', labelSmoothing: 0 } as const;
  const program = model.stageProgram({
    trainable,
    seed: 0,
    blockSize: 2,
    microBatch: 2,
    task: 'videoClassification',
    loss,
    ...options,
  });
  const { gradient } = program.gradients({
    features: tokens,
    labels: [0, 1],
    weights: Float32Array.of(1, 1),
    sampleIds: ['a', 'b'],
    epoch: 0,
  });
  program.dispose();
  return gradient;
}

/** Returns each region that `run` calls. */
function regionsIn(context: TestContext, { device }: EngineModel, run: () => unknown) {
  const { mock } = context.mock.method(device as Device, 'sharedFunction');
  run();
  mock.restore();
  return mock.calls.map(({ result, arguments: [, , { outputs }] }) => ({ name: result?.name, outputs }));
}

describe('a compiled transformer', { skip: await skipWithoutEngine() }, () => {
  it('has no program that the shortened model of the compilation check lacks', async (context) => {
    const model = await aModel('bfloat16');
    const names = (one: EngineModel) => regionsIn(context, one, () => gradientOf(one)).map(({ name }) => name);
    const [whole, short] = [names(model), names(model.onGraph(withoutRepeatedBlocks(graph, () => null)))];
    assert.deepEqual([whole.length, short.length, new Set(whole)], [13, 7, new Set(short)]);
  });

  it("saves no activation in float32 except a block's output", async (context) => {
    const model = await aModel('bfloat16');
    // The first four regions round the weights of the blocks.
    const forward = regionsIn(context, model, () => gradientOf(model))[5];
    const large = forward?.outputs.filter(({ shape }) => shape.reduce((a, b) => a * b, 1) >= tokens.length / 4);
    assert.equal(large?.filter(({ dtype }) => dtype === 'float32').length, 1);
  });

  it('rounds the weights once per update, and frees them with the program', async (context) => {
    const model = await aModel('bfloat16');
    const [, up = ''] = adapterKernels(model.graph.adapters?.[0] ?? assert.fail());
    const { shape, data } = model.readWeights([up]).get(up) ?? assert.fail();
    const updated = new Map([[up, { shape, data: data.map((_, i) => Math.cos(i)) }]]);
    const before = gradientOf(model);
    const { mock } = context.mock.method((model.device as Device).library, 'TFE_NewOp');
    const roundings = () => mock.calls.filter(({ arguments: [, name] }) => name.startsWith('weights')).length;
    assert.deepEqual([gradientOf(model), roundings()], [before, 0]);
    model.writeWeights(updated);
    const after = gradientOf(model);
    assert.deepEqual([gradientOf(model), roundings()], [after, 1]);
    assert.notDeepEqual(after, before);

    model.dispose();
    const live = liveDeviceTensors();
    const fresh = await aModel('bfloat16');
    fresh.writeWeights(updated);
    assert.deepEqual(gradientOf(fresh), after);
    fresh.dispose();
    assert.equal(liveDeviceTensors(), live);
  });

  it('rounds to bfloat16, with and without activation checkpoints', async () => {
    const model = await aModel('bfloat16');
    const found = [gradientOf(model), gradientOf(model, { checkpoints: ['backbone/block_1_add1'] })];
    const exact = gradientOf(await aModel('off'));
    for (const error of found.map((gradient) => relativeDistance(gradient, exact)))
      assert.ok(error > 1e-3 && error < 0.05, `${error}`);
  });

  it('computes bitwise identical features from the samples and from a cached block, but not from inside a block', async () => {
    const model = await aModel('bfloat16');
    const [middle, end] = [after('block_1_add2'), after('block_3_add2')];
    const run = (from: typeof end | null, targets: (typeof end)[], rows: Float32Array = tokens) =>
      model.prefixProgram({ from, targets, blockSize: 2 }).run(new Uint8Array(rows.buffer));
    const [passed, cached] = run(null, [end, middle]);
    assert.deepEqual(
      [run(null, [end]), run(middle, [end], cached), run(null, [middle])],
      [[passed], [passed], [cached]],
    );
    assert.deepEqual(
      [middle, after('block_1_add1')].map((from) => model.canPass({ from, targets: [end] })),
      [true, false],
    );
  });
});
