import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import type { TaskName } from '@thaw/common/task-names.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { chain, type Step } from '../../../test/support/layer-cases.ts';
import { caseValues } from '../../../test/support/layer-gradients.ts';
import type { TextFacts } from '../transformers/family.ts';
import { transformerFacts } from '../transformers/read-config.ts';
import { textGraph } from '../transformers/text-graph.ts';
import { onnxFilesOf, writeOnnx } from './onnx-files.ts';
import { decodeModel } from './reading/onnx-model.ts';
import type { SourceInput } from './source-names.ts';

const preprocessing = { ...pixelPresets.tf, height: 2, width: 2, resize: 'squash' };
const classifier = (activation: string): Step[] => [['Flatten'], ['Dense', { units: 2, activation }]];

interface Wishes {
  readonly steps?: readonly Step[];
  readonly input?: readonly number[];
  readonly resize?: string;
  /** The input of the ONNX file that the model was imported from. */
  readonly onnx?: SourceInput;
}

async function written(context: TestContext, task: TaskName, wishes: Wishes = {}) {
  const { steps = classifier('softmax'), input = [2, 2, 3], resize = 'squash', onnx } = wishes;
  const out = await temporaryFolder(context);
  const files = resultFiles(out);
  await mkdir(files.modelFolder);
  const one = chain('x', steps, input);
  const about = { task, classes: ['cat', 'dog'], weightsDigest: 'sha256:0', temperature: 1 };
  const layers = one.graph.layers.map((layer, i) =>
    i === 0 ? { ...layer, config: { ...layer.config, onnx } } : layer,
  );
  const network = {
    graph: { ...one.graph, layers },
    ...caseValues(one),
    ...about,
    preprocessing: { ...preprocessing, resize },
  };
  await writeOnnx(out, network);
  assert.deepEqual(onnxFilesOf(out, network), [files.onnx]);
  const json = (file: string) => readFile(file, 'utf8').then(JSON.parse, () => null);
  return {
    model: decodeModel(await readFile(files.onnx), 'model.onnx'),
    processor: (await json(files.preprocessorConfig))?.image_processor_type ?? null,
    config: await json(files.transformersConfig),
  };
}

test('an ONNX classifier export has its metadata and the files that transformers.js needs', async (context) => {
  const { model, processor, config } = await written(context, 'imageClassification');
  assert.deepEqual(Object.fromEntries(model.metadata), {
    task: 'imageClassification',
    weightsDigest: 'sha256:0',
    labels: '["cat","dog"]',
    preprocessing: JSON.stringify(preprocessing),
  });
  assert.equal(processor, 'ViTImageProcessor');
  const labels = { id2label: { 0: 'cat', 1: 'dog' }, label2id: { cat: 0, dog: 1 } };
  assert.deepEqual(config, { model_type: 'mobilenet_v4', ...labels });
});

test('an ONNX export includes a config.json only if the model is compatible with transformers.js', async (context) => {
  const byPlace: Step[] = [['Conv2D', { filters: 2, kernel_size: 1, activation: 'softmax' }]];
  for (const [task, wishes, expected] of [
    ['semanticSegmentation', { steps: byPlace }, ['SegformerImageProcessor', true]],
    ['videoClassification', { input: [2, 2, 2, 3] }, ['VideoMAEImageProcessor', false]],
    ['regression', {}, ['ViTImageProcessor', false]],
    ['imageClassification', { steps: classifier('sigmoid') }, ['ViTImageProcessor', false]],
    ['imageClassification', { resize: 'pad' }, [null, false]],
    ['imageClassification', { onnx: { name: 'pixel_values', areChannelsLast: false } }, ['ViTImageProcessor', true]],
    ['imageClassification', { onnx: { name: 'pixel_values', areChannelsLast: true } }, ['ViTImageProcessor', false]],
    ['imageClassification', { onnx: { name: 'x', areChannelsLast: false } }, ['ViTImageProcessor', false]],
  ] as const) {
    const { processor, config } = await written(context, task, wishes);
    assert.deepEqual([processor, config !== null], expected, `${task} ${JSON.stringify(wishes)}`);
  }
});

test('a very large GPT-2 is exported to ONNX only in the variant with a KV cache', () => {
  const filesWith = (tokens: number) => {
    const config = { model_type: 'gpt2', n_layer: 1, n_head: 2, n_embd: 1024, n_positions: 16, vocab_size: tokens };
    const graph = textGraph(transformerFacts(config, 'a test') as TextFacts, { sequenceLength: 4, isPooled: false });
    const about = {
      task: 'languageModeling',
      classes: [],
      weightsDigest: '',
      preprocessing: {},
      temperature: 1,
    } as const;
    return onnxFilesOf('/out', { ...about, graph, weights: new Map() });
  };
  assert.deepEqual(filesWith(10), ['/out/model/model.onnx', '/out/model/onnx/model.onnx']);
  assert.deepEqual(filesWith(1_000_000), ['/out/model/onnx/model.onnx']);
});
