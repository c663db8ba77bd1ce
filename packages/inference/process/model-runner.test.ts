import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import { addSparse, sparseOf } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { decodeImage } from '@thaw/tasks/modalities/images/decoding/decode-image.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { argmax } from '@thaw/tasks/objectives/classification/argmax.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { atTemperature } from '@thaw/tasks/objectives/classification/temperature.ts';
import {
  randomPixels,
  randomWeights,
  smallGraph,
  smallPreprocessing,
  smallSide,
} from '@thaw/training/testing/small-model.ts';
import sharp from 'sharp';
import { imageSettingsOf } from '../../../test/support/fixtures/image-settings.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type TinyResult, writeTinyResult } from '../../../test/support/fixtures/tiny-result.ts';
import type { LabeledSamples, Notice } from './messages.ts';
import { type ModelRunner, openModel, usefulBatchSizes } from './model-runner.ts';

const folder = await temporaryFolder({ after });
let result: TinyResult;
let runner: ModelRunner;
let samples: LabeledSamples;

before(async () => {
  result = await writeTinyResult(folder, { images: { perClass: 14 } });
  const { job, graph, manifest } = result.prepared;
  const { preprocessing } = job.model;
  const { loss } = job.train;
  runner = await openModel({
    graph,
    weights: result.weights,
    task: job.task,
    preprocessing,
    temperature: 1,
    loss,
    engine: 'cpu',
  });
  const { train } = manifest.sets;
  samples = {
    ids: [...train.ids],
    files: Array.from(train.paths, (file) => path.join(result.images, file)),
    labels: [...train.labels],
  };
});

it('inference outputs are bitwise identical to training outputs, whichever layers were frozen', async () => {
  const { graph, job, stages } = result.prepared;
  const preprocessing = imageSettingsOf(job);
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, result.weights, imageInput(preprocessing));
  const files = samples.files.slice(0, 5);
  const found = await runner.predict(files);
  const imageBytes = preprocessing.height * preprocessing.width * 3;
  const pixels = new Uint8Array(blockSize * imageBytes);
  for (const [row, file] of files.entries()) {
    pixels.set(await decodeImage(await readFile(file), preprocessing), (row + 7) * imageBytes);
  }
  for (const { trainable } of stages) {
    const names = trainable.map(({ name }) => name);
    const program = model.stageProgram({
      trainable: names,
      seed: 1,
      blockSize,
      microBatch: 4,
      task: 'imageClassification',
      loss: plainCrossEntropy,
    });
    const expected = program.outputs(program.features(pixels));
    for (const [row, prediction] of found.entries()) {
      const ofRow = expected.slice((row + 7) * 3, (row + 8) * 3);
      assert.deepEqual(prediction, { kind: 'predicted', outputs: ofRow });
    }
    program.dispose();
  }
});

it('prediction marks invalid images as unreadable and still predicts the other images', async () => {
  const [first = '', second = ''] = samples.files;
  const found = await runner.predict([first, '/gone.png', import.meta.filename, folder, second]);
  const reasons = found.map((one) => (one.kind === 'unreadable' ? one.reason.replace(/:.*/, '') : 'predicted'));
  assert.deepEqual(reasons, ['predicted', 'does not exist', 'cannot be decoded', 'is a folder', 'predicted']);
  const alone = await runner.predict([second]);
  assert.deepEqual(alone[0], found[4]);
});

it('prediction on a single missing file returns an "unreadable" result instead of failing', async () => {
  assert.deepEqual(await runner.predict(['/gone.png']), [{ kind: 'unreadable', reason: 'does not exist' }]);
});

it("a calibrated model's probabilities are temperature-scaled", async () => {
  const files = samples.files.slice(0, 3);
  const { graph, job } = result.prepared;
  const { preprocessing } = job.model;
  const { loss } = job.train;
  const settings = { preprocessing, temperature: 2.5, task: job.task, loss, engine: 'cpu' } as const;
  const model = { graph, weights: result.weights, ...settings };
  const calibrated = await openModel(model);
  const plain = await runner.predict(files);
  for (const [row, prediction] of (await calibrated.predict(files)).entries()) {
    const before = plain[row];
    assert.ok(prediction.kind === 'predicted' && before?.kind === 'predicted');
    assert.deepEqual(prediction.outputs, atTemperature(before.outputs, 2.5));
    assert.notDeepEqual(prediction.outputs, before.outputs);
  }
});

it("evaluation reports the loss and confusion matrix of the model's predictions on the decodable samples", async () => {
  const withBad = {
    ids: [...samples.ids, 'bad'],
    files: [...samples.files, import.meta.filename],
    labels: [...samples.labels, 0],
  };
  const notices: Notice[] = [];
  const { parts } = await runner.evaluate(withBad, (notice) => notices.push(notice));
  const expected = await sumsOfPredictions();
  const total = (of: (part: EvaluatedPart__Output) => number): number => parts.reduce((sum, part) => sum + of(part), 0);
  assert.equal(
    total(({ count }) => count),
    samples.ids.length,
  );
  assert.equal(
    total(({ badSamples }) => badSamples),
    1,
  );
  assert.deepEqual(addSparse(parts.flatMap(({ counts }) => counts.confusion ?? [])), sparseOf(expected.confusion));
  // The logarithm of a rounded probability, against the loss from logits.
  const loss = total(({ sums }) => sums.loss ?? 0);
  assert.ok(Math.abs(loss - expected.lossSum) <= 1e-6 * expected.lossSum, `${loss}; ${expected.lossSum} is expected`);
  const [bad, ...moreBad] = notices.filter(({ kind }) => kind === 'badSample');
  assert.deepEqual([bad?.kind === 'badSample' && bad.id, moreBad], ['bad', []]);
  const last = notices.at(-1);
  assert.ok(last?.kind === 'progress');
  assert.deepEqual([last.phase, last.done, last.total], ['evaluate', withBad.ids.length, withBad.ids.length]);
});

it('evaluation fails on a missing file instead of counting it as a bad sample', async () => {
  const gone = { ids: ['gone'], files: ['/gone.png'], labels: [0] };
  await assert.rejects(
    runner.evaluate(gone, () => {}),
    { code: 'SourceNotFound', message: /\/gone\.png cannot be read/ },
  );
});

it("multi-crop inference averages each image's predictions over that image's crops", async () => {
  /** Square images, stacked vertically. */
  const image = (...ids: string[]): Promise<Uint8Array> => {
    const raw = { width: smallSide, height: ids.length * smallSide, channels: 3 } as const;
    return sharp(Buffer.concat(ids.map(randomPixels)), { raw })
      .png()
      .toBuffer();
  };
  const { predict, evaluate, engineClass } = await openModel({
    graph: smallGraph(),
    weights: randomWeights(smallGraph()),
    task: 'imageClassification',
    engine: 'cpu',
    preprocessing: { ...smallPreprocessing, resize: 'crop' },
    loss: plainCrossEntropy,
    temperature: 1,
    testViews: { clips: 1, crops: 2 },
    threads: 2,
  });
  const found = await predict([await image('a'), await image('a', 'b'), await image('b')], true);
  const [a = [], both = [], b = []] = found.map((one) => (one.kind === 'predicted' ? [...one.outputs] : []));
  assert.notDeepEqual(a, b);
  assert.deepEqual(
    both,
    a.map((one, i) => Math.fround((one + (b[i] as number)) / 2)),
  );
  assert.equal(engineClass.threads, 2);

  const file = path.join(folder, 'both.png');
  await writeFile(file, await image('a', 'b'));
  const [part] = (await evaluate({ ids: ['both'], files: [file], labels: [1] }, () => {})).parts;
  assert.ok(Math.abs((part?.sums.loss ?? 0) / fixedPointScale + Math.log(both[1] as number)) < 1e-5);
});

const costs: readonly (readonly [what: string, milliseconds: Readonly<Record<number, number>>, rows: number[]])[] = [
  ['a large model', { 1: 15, 8: 15, 32: 15 }, [1]],
  ['a model that gains from each larger batch', { 1: 14, 8: 8 * 11, 32: 32 * 7 }, [32, 8, 1]],
  ['a model that gains too little from the largest batch', { 1: 10, 8: 8 * 8.5, 32: 32 * 8.6 }, [8, 1]],
];

for (const [what, milliseconds, expected] of costs) {
  it(`timing ${what} selects the inference batch sizes ${expected.join(', ')}`, (context) => {
    const known = new Set<number>();
    let used = 0;
    context.mock.method(process, 'cpuUsage', () => ({ user: 500 * used, system: 500 * used }));
    const found = usefulBatchSizes((rows) => {
      used = known.has(rows) ? (milliseconds[rows] as number) : 5000;
      known.add(rows);
    });
    assert.deepEqual(found, expected);
  });
}

async function sumsOfPredictions(): Promise<{ confusion: number[]; lossSum: number }> {
  const confusion = new Array<number>(9).fill(0);
  let lossSum = 0;
  for (const [i, prediction] of (await runner.predict(samples.files)).entries()) {
    assert.ok(prediction.kind === 'predicted');
    const truth = samples.labels[i] as number;
    const cell = truth * 3 + argmax(prediction.outputs);
    confusion[cell] = (confusion[cell] as number) + 1;
    lossSum += Math.round(-Math.log(prediction.outputs[truth] as number) * fixedPointScale);
  }
  return { confusion, lossSum };
}
