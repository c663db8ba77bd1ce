import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readSafetensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type TinyResult, writeTinyResult } from '../../../test/support/fixtures/tiny-result.ts';
import { openForExport } from './open-for-export.ts';
import { openTrainedModel } from './open-trained-model.ts';

const folder = await temporaryFolder({ after });
let result: TinyResult;
let tfjsOnly: TinyResult;
let kerasOnly: TinyResult;
let h5Only: TinyResult;

before(async () => {
  result = await writeTinyResult(path.join(folder, 'both'), { formats: ['safetensors'] });
  tfjsOnly = await writeTinyResult(path.join(folder, 'tfjs'), { formats: ['tfjs'] });
  kerasOnly = await writeTinyResult(path.join(folder, 'keras'), { formats: ['keras'] });
  h5Only = await writeTinyResult(path.join(folder, 'h5'), { formats: ['h5'] });
});

describe('a trained model', () => {
  for (const [format, given] of [
    ['safetensors', () => result] as const,
    ['tfjs', () => tfjsOnly] as const,
    ['keras', () => kerasOnly] as const,
    ['h5', () => h5Only] as const,
  ]) {
    it(`opens from ${format} with bitwise identical weights`, async () => {
      const { out, weights, prepared } = given();
      const opened = await openTrainedModel(out);
      assert.deepEqual([...opened.weights.keys()].sort(), [...weights.keys()].sort());
      for (const [name, { shape, data }] of weights) assert.deepEqual(opened.weights.get(name), { shape, data }, name);
      assert.deepEqual(opened.graph, JSON.parse(JSON.stringify(prepared.graph)));
      assert.deepEqual(opened.labels, ['circle', 'square', 'stripes']);
      assert.deepEqual(opened.preprocessing, prepared.job.model.preprocessing);
    });
  }
});

it('a trained model loads its calibration temperature, which defaults to 1', async () => {
  const out = await mkdtemp(path.join(folder, 'calibrated-'));
  await cp(result.out, out, { recursive: true });
  assert.equal((await openTrainedModel(out)).temperature, 1);
  await writeFile(path.join(out, 'calibration.json'), '{"version": 1, "temperature": 1.5, "samples": 9}');
  assert.equal((await openTrainedModel(out)).temperature, 1.5);
});

type Change = (file: (name: string) => string) => Promise<unknown>;
type Json = Record<string, unknown> & { layers?: { config: object; outputShape: number[] }[] };

const json =
  (name: string, change: (value: Json) => unknown): Change =>
  async (file) => {
    const value = JSON.parse(await readFile(file(name), 'utf8')) as Json;
    await writeFile(file(name), JSON.stringify(change(value)));
  };
const without =
  (name: string): Change =>
  (file) =>
    rm(file(name), { recursive: true });
const tensors =
  (change: (names: Map<string, { shape: readonly number[]; data: Float32Array }>) => void): Change =>
  async (file) => {
    const read = readSafetensors(await readFile(file('model/model.safetensors')), 'test').tensors;
    const held = new Map([...read].map(([name, { shape, data }]) => [name, { shape, data: data as Float32Array }]));
    change(held);
    await writeFile(file('model/model.safetensors'), writeSafetensors(held));
  };

const bias = 'head/output/bias';
const broken: readonly (readonly [string, 'safetensors' | 'tfjs', Change, string, RegExp])[] = [
  ['no report', 'safetensors', without('report.json'), 'SourceNotFound', /broken-\w+: found no report\.json; expected/],
  ['no labels', 'safetensors', without('labels.json'), 'SourceNotFound', /labels\.json is missing/],
  ['no graph', 'safetensors', without('model/graph.json'), 'SourceNotFound', /graph\.json is missing/],
  [
    'no weights',
    'safetensors',
    without('model/model.safetensors'),
    'SourceNotFound',
    /found none of model\.safetensors, model\.json, model\.keras, model\.h5; expected/,
  ],
  ['no weights.bin', 'tfjs', without('model/weights.bin'), 'SourceNotFound', /weights\.bin is missing/],
  [
    'an unknown report version',
    'safetensors',
    json('report.json', (r) => ({ ...r, version: 2 })),
    'VersionUnknown',
    /report\.json has version 2; .* version 1/,
  ],
  [
    'an unknown calibration version',
    'safetensors',
    (file) => writeFile(file('calibration.json'), '{"version": 2, "temperature": 1.5, "samples": 9}'),
    'VersionUnknown',
    /calibration\.json has version 2/,
  ],
  [
    'a temperature of 0',
    'safetensors',
    (file) => writeFile(file('calibration.json'), '{"version": 1, "temperature": 0, "samples": 9}'),
    'ModelInvalid',
    /calibration\.json: temperature: found 0/,
  ],
  [
    'an unknown graph version',
    'safetensors',
    json('model/graph.json', (g) => ({ ...g, version: 9 })),
    'VersionUnknown',
    /graph\.json has version 9/,
  ],
  [
    'a report without version',
    'safetensors',
    json('report.json', () => ({})),
    'ModelInvalid',
    /report\.json: version: found nothing; expected a number/,
  ],
  [
    'a truncated report',
    'safetensors',
    (file) => truncate(file('report.json'), 40),
    'ModelInvalid',
    /report\.json .*invalid JSON \(40 bytes\)/,
  ],
  [
    'a missing label',
    'safetensors',
    json('labels.json', () => ['circle', 'square']),
    'ModelInvalid',
    /labels\.json: found 2 classes; expected as many as .*graph\.json has outputs: \[3\]/,
  ],
  [
    'labels that are not strings',
    'safetensors',
    json('labels.json', () => [1, 2, 3]),
    'ModelInvalid',
    /labels\.json: \[0\]: found 1; expected a string/,
  ],
  [
    'a mismatched input size',
    'safetensors',
    json('preprocessing.json', (p) => ({ ...p, height: 32 })),
    'ModelInvalid',
    /preprocessing\.json: found \[32,24,3\]; expected the input of .*\[24,24,3\]/,
  ],
  [
    'an unknown resize mode',
    'safetensors',
    json('preprocessing.json', (p) => ({ ...p, resize: 'stretch' })),
    'ModelInvalid',
    /resize: found "stretch"; expected squash, crop, pad/,
  ],
  [
    'a modified layer',
    'safetensors',
    json('model/graph.json', (g) => changedStride(g)),
    'ModelInvalid',
    /graph\.json: found backbone\/block1_conv: outputs \[12,12,8\].*; expected outputs \[24,24,8\]/,
  ],
  [
    'an unknown layer',
    'safetensors',
    json('model/graph.json', (g) => JSON.parse(JSON.stringify(g).replace('"ReLU"', '"Mish"'))),
    'ModelInvalid',
    /layer class "Mish" is not supported/,
  ],
  [
    'a missing output layer',
    'safetensors',
    json('model/graph.json', (g) => ({ ...g, output: 'head/gone' })),
    'ModelInvalid',
    /found no layer head\/gone/,
  ],
  [
    'truncated safetensors',
    'safetensors',
    (file) => truncate(file('model/model.safetensors'), 3000),
    'ModelInvalid',
    /model\.safetensors: .*found/,
  ],
  [
    'truncated weights.bin',
    'tfjs',
    (file) => truncate(file('model/weights.bin'), 3000),
    'ModelInvalid',
    /weights\.bin is truncated/,
  ],
  [
    'trailing bytes in weights.bin',
    'tfjs',
    async (file) =>
      writeFile(file('model/weights.bin'), Buffer.concat([await readFile(file('model/weights.bin')), Buffer.alloc(4)])),
    'ModelInvalid',
    /weights\.bin: found \d+ bytes; expected \d+/,
  ],
  [
    'a missing tensor',
    'safetensors',
    tensors((held) => held.delete(bias)),
    'ModelInvalid',
    /head\/output\/bias: found nothing; expected shape \[3\]/,
  ],
  [
    'an extra tensor',
    'safetensors',
    tensors((held) => held.set('extra', { shape: [1], data: new Float32Array(1) })),
    'ModelInvalid',
    /extra: unexpected tensor/,
  ],
  [
    'many extra tensors',
    'safetensors',
    tensors((held) => {
      for (const name of 'abcde') held.set(name, { shape: [1], data: new Float32Array(1) });
    }),
    'ModelInvalid',
    /safetensors: ([a-e]: unexpected tensor; ){3}and 2 more$/,
  ],
  [
    'a tensor of the wrong shape',
    'safetensors',
    tensors((held) => held.set(bias, { shape: [4], data: new Float32Array(4) })),
    'ModelInvalid',
    /head\/output\/bias: found shape \[4\]; expected shape \[3\]/,
  ],
  [
    'one bit of a weight flipped',
    'tfjs',
    flippedBit,
    'ModelInvalid',
    /weights\.bin: found weights with digest sha256:[0-9a-f]{64}; expected sha256:[0-9a-f]{64} \(weightsDigest in .*report\.json\)/,
  ],
  [
    "another run's weights",
    'safetensors',
    tensors((held) => held.get(bias)?.data.fill(1)),
    'ModelInvalid',
    /model\.safetensors: found weights with digest/,
  ],
];

describe('loading a trained model rejects an output folder with', () => {
  for (const [name, format, change, code, message] of broken) {
    it(name, async () => {
      const out = await mkdtemp(path.join(folder, 'broken-'));
      await cp((format === 'tfjs' ? tfjsOnly : result).out, out, { recursive: true });
      await change((file) => path.join(out, file));
      await assert.rejects(openTrainedModel(out), { code, message });
    });
  }
});

describe('loading a trained model rejects', () => {
  it('a missing folder', () =>
    assert.rejects(openTrainedModel(path.join(folder, 'nothing')), {
      code: 'SourceNotFound',
      message: /nothing: does not exist; expected the output folder/,
    }));

  it('a path that is a file', async () => {
    const file = path.join(folder, 'file');
    await writeFile(file, '');
    await assert.rejects(openTrainedModel(file), { code: 'SourceNotFound', message: /not a folder/ });
  });

  it('an unrelated folder', async () => {
    const other = path.join(folder, 'other');
    await mkdir(other);
    await assert.rejects(openTrainedModel(other), {
      code: 'SourceNotFound',
      message: /found no report\.json; expected/,
    });
  });

  it('a run that is still in progress', async () => {
    const out = path.join(folder, 'running');
    await writeJobMarker(out, { uid: '01A', name: 'cats', jobDigest: 'sha256:a', pid: process.pid, state: 'Running' });
    await assert.rejects(openTrainedModel(out), {
      code: 'SourceNotFound',
      message: /a run of "cats" that is not finished \(Running\)/,
    });
  });
});

function changedStride(graph: Json): Json {
  const [input, convolution, ...others] = graph.layers ?? [];
  return {
    ...graph,
    layers: [input, { ...convolution, config: { ...convolution?.config, strides: [1, 1] } }, ...others] as never,
  };
}

async function flippedBit(file: (name: string) => string): Promise<void> {
  const bytes = await readFile(file('model/weights.bin'));
  bytes.writeUInt8(bytes.readUInt8(100) ^ 1, 100);
  await writeFile(file('model/weights.bin'), bytes);
}

it('loading a multi-label model requires a decision threshold for every label', async () => {
  const out = await mkdtemp(path.join(folder, 'tagging-'));
  await cp(result.out, out, { recursive: true });
  const withReport = (kind: string) =>
    json('report.json', (report) => ({ ...report, task: 'imageTagging', loss: { kind } }))((name) =>
      path.join(out, name),
    );
  const withThresholds = (thresholds: object) =>
    writeFile(path.join(out, 'thresholds.json'), JSON.stringify({ version: 1, thresholds }));
  await withReport('binaryCrossEntropy');
  await withThresholds({ stripes: 0.75, circle: 0 });
  await assert.rejects(openTrainedModel(out), { code: 'ModelInvalid', message: /thresholds\.json: .*"square"/ });
  await withThresholds({ stripes: 0.75, circle: 0, square: 0.5 });
  assert.deepEqual((await openTrainedModel(out)).thresholds, [0, 0.5, 0.75]);
  await withReport('huber');
  await assert.rejects(openTrainedModel(out), {
    message: /found the loss \{"kind":"huber"\}; expected one of binaryCross/,
  });
});

it('a model from an older Thaw version that recorded no task loads as an image classifier', async () => {
  const out = await mkdtemp(path.join(folder, 'early-'));
  await cp(result.out, out, { recursive: true });
  const said = { columns: { path: 'photo', label: ['a', 'b'] }, labelForm: 'csv', testViews: { clips: 2, crops: 3 } };
  const early = json('report.json', ({ version, name, weightsDigest }) => ({ version, name, weightsDigest, ...said }));
  await early((name) => path.join(out, name));
  const { task, loss, columns, labelForm, testViews, thresholds } = await openTrainedModel(out);
  assert.deepEqual({ columns, labelForm, testViews }, said);
  assert.deepEqual([task, loss.kind, thresholds], ['imageClassification', 'crossEntropy', undefined]);
});

it('opening a trained model for export loads its classes, calibration temperature and weights checksum', async () => {
  const out = await mkdtemp(path.join(folder, 'network-'));
  await cp(result.out, out, { recursive: true });
  await writeFile(path.join(out, 'calibration.json'), '{"version": 1, "temperature": 1.5, "samples": 9}');
  const report = JSON.parse(await readFile(path.join(out, 'report.json'), 'utf8'));
  const { classes, temperature, weightsDigest, preprocessing } = await openForExport(out);
  assert.deepEqual([classes, temperature, weightsDigest], [['circle', 'square', 'stripes'], 1.5, report.weightsDigest]);
  assert.deepEqual(preprocessing, result.prepared.job.model.preprocessing);
});
