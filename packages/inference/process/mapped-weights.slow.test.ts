import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { floatPieces, largeTensor, storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { openSafetensors, writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { TextFacts } from '@thaw/models/transformers/family.ts';
import { transformerFacts } from '@thaw/models/transformers/read-config.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { withTargets } from '@thaw/tasks/tasks.ts';
import { syntheticWeights } from '../../../test/support/fixtures/synthetic-model.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { mappedWeights } from './mapped-weights.ts';

const skip = await skipWithoutTensorflow();
const sequenceLength = 16;
const config = {
  model_type: 'llama',
  num_hidden_layers: 1,
  num_attention_heads: 2,
  hidden_size: 64,
  intermediate_size: 4112,
  vocab_size: 4112,
  max_position_embeddings: sequenceLength,
  tie_word_embeddings: true,
};
const facts = transformerFacts(config, 'config.json') as TextFacts;
const graph = withTargets(textGraph(facts, { sequenceLength, isPooled: false }), 'languageModeling');
const made = syntheticWeights(graph, 'F32');

/** Transposes kernels to or from PyTorch's layout. */
function turned(weights: Weights): Weights {
  return new Map([...weights].map(([name, tensor]) => [name, name.endsWith('/kernel') ? transposed(tensor) : tensor]));
}

async function ofResult(context: TestContext): Promise<Weights> {
  const file = path.join(await temporaryFolder(context), 'model.safetensors');
  await writeSafetensorsFile(file, turned(made), {});
  return turned(openSafetensors(file, file));
}

function mappedIn(weights: Weights): string[] {
  return [...weights].filter(([, tensor]) => storedFormOf(tensor)?.bytes).map(([name]) => name);
}

async function computedWith(weights: Weights) {
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, weights, textModality.toInput({ tokens: sequenceLength }));
  const trainable = ['backbone/block_0_mlp2/kernel'];
  const sizes = { seed: 1, blockSize: 8, microBatch: 1 };
  const program = model.stageProgram({ trainable, ...sizes, task: 'languageModeling', loss: { kind: 'nextToken' } });
  const tokens = Int32Array.from({ length: 8 * sequenceLength }, (_, i) => 31 * i);
  const generator = model.generator({ sequenceLength });
  const found = { outputs: program.outputs(program.features(Buffer.from(tokens.buffer))), logits: generator.read([5]) };
  for (const one of [generator, program, model]) one.dispose();
  return found;
}

test('weights stored transposed give the same predictions whether memory-mapped or read into memory', {
  skip,
}, async (context) => {
  const { weights, files } = mappedWeights({ graph, weights: await ofResult(context) });
  assert.deepEqual([mappedIn(weights).length, files.length], [4, 1], 'the table and three wide matrices');
  const [found, expected] = [await computedWith(weights), await computedWith(made)];
  assert.ok(found.outputs.every((answer, i) => Math.abs(answer / (expected.outputs[i] as number) - 1) < 1e-5));
  assert.ok(expected.logits.some((logit) => Math.abs(logit) > 0.01));
  assert.ok(found.logits.every((logit, i) => Math.abs(logit - (expected.logits[i] as number)) < 1e-5));
});

test('memory-mapping weights leaves the outputs bitwise identical if exact outputs are requested', {
  skip,
}, async (context) => {
  const { weights } = mappedWeights({ graph, weights: await ofResult(context), isExact: true });
  assert.deepEqual((await computedWith(weights)).outputs, (await computedWith(made)).outputs);
});

test('the hardware determines whether weights that are stored transposed get memory-mapped', async (context) => {
  const weights = await ofResult(context);
  const count = (isExact: boolean, ...processor: string[]): number =>
    mappedIn(mappedWeights({ graph, weights, isExact }, { processor }).weights).length;
  assert.deepEqual([count(true, 'avx2'), count(true, 'avx2', 'avx512f'), count(false, 'avx2')], [1, 4, 4]);
  assert.equal(mappedIn(mappedWeights({ graph, weights, gpus: 1 }, { processor: ['avx512f'] }).weights).length, 1);
});

test('a memory-mapped matrix reads back with its original values even if the file stores it transposed', async (context) => {
  const name = 'backbone/block_0_mlp2/kernel';
  const tensor = mappedWeights({ graph, weights: await ofResult(context) }).weights.get(name);
  assert.ok(tensor);
  assert.deepEqual([...floatPieces(tensor)], [made.get(name)?.data]);
});

test('weights are copied instead of memory-mapped if they are unaligned or mmap fails', async (context) => {
  const said: string[] = [];
  const refuse = () => assert.fail('mmap failed with ENODEV');
  const warn = (text: string) => said.push(text);
  const refusing = mappedWeights({ graph, weights: await ofResult(context) }, { map: refuse, warn });
  assert.match(said.join('\n'), /^.*model\.safetensors .*ENODEV; .* copy .*$/);
  assert.deepEqual([mappedIn(refusing.weights), refusing.files], [[], []]);
  const file = path.join(await temporaryFolder(context), 'earlier.safetensors');
  await writeFile(file, writeSafetensors(new Map([...made, ['a', { shape: [1], data: Float32Array.of(1) }]])));
  assert.deepEqual(mappedIn(mappedWeights({ graph, weights: openSafetensors(file, file) }).weights), []);
});

for (const [type, layouts, isTransposed] of [
  ['BF16', [], false],
  ['F32', ['transposed'], true],
  ['BF16', ['transposed'], undefined],
  ['F32', ['channelsLast'], undefined],
] as const) {
  const how = isTransposed === undefined ? 'copied' : 'mapped, each file once';
  test(`when a model loads, ${type} weight matrices stored ${layouts.join() || 'row-major'} are ${how}`, ({ mock }) => {
    const file = { descriptor: 9, size: 128, mtimeMs: 0, what: 'the model' };
    const location = { file, range: [64, 66], shape: [1], layouts } as const;
    const lying = largeTensor([1], { type, location, origin: 'there' }, () => assert.fail('it is read'));
    const map = mock.fn(() => Uint8Array.from({ length: file.size }, (_, i) => i));
    const given = new Map([...made.keys()].map((name) => [name, lying]));
    const { weights } = mappedWeights({ graph, weights: given }, { map });
    const mapped = { type, origin: 'there', bytes: Uint8Array.of(64, 65), isTransposed };
    assert.deepEqual(
      [storedFormOf(weights.get('backbone/block_0_mlp2/kernel') ?? {}), map.mock.callCount()],
      isTransposed === undefined ? [storedFormOf(lying), 0] : [mapped, 1],
    );
  });
}
