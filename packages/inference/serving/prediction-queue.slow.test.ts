import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { scriptedModels } from '@thaw/cli/testing/scripted-processes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import type { PredictionContext } from '@thaw/tasks/objectives/objective.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { writeTinyResult } from '../../../test/support/fixtures/tiny-result.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { nextBatch, openPredictionQueue, type PredictionQueue } from './prediction-queue.ts';

let folder = '';
let bytes: Buffer;
let queue: PredictionQueue;
let processesBefore: readonly string[] = [];
const lost: string[] = [];

before(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-queue-'));
  const { prepared, weights, images } = await writeTinyResult(folder, { images: { perClass: 10 } });
  const { graph, job, manifest } = prepared;
  const { task, model } = job;
  const loss = plainCrossEntropy;
  const result: TrainedModel = {
    weightsDigest: '',
    name: 'tiny',
    graph,
    weights,
    task,
    labels: manifest.classes,
    loss,
    temperature: 1,
    preprocessing: model.preprocessing,
  };
  bytes = await readFile(path.join(images, 'circle', '000.png'));
  processesBefore = await children();
  queue = await openPredictionQueue({
    result,
    engine: 'cpu',
    env: {},
    processes: 1,
    onLost: ({ code }) => lost.push(code),
  });
});
after(async () => {
  await queue.close();
  await rm(folder, { recursive: true, force: true });
});

/** Process ids of this process' children. */
async function children(): Promise<readonly string[]> {
  return (await readFile(`/proc/self/task/${process.pid}/children`, 'utf8')).trim().split(' ');
}

const images = (count: number) => Array.from({ length: count }, () => ({ name: 'a.png', bytes }));

test('the prediction queue returns results in input order, even if a sample is unreadable', async () => {
  const unreadable = { name: 'b.png', bytes: Buffer.from('no picture') };
  const [first, second, third] = await queue.submit([...images(1), unreadable, ...images(1)]);
  assert.ok(first && 'probabilities' in first);
  assert.deepEqual(third, first);
  assert.ok(second && 'error' in second);
});

test('killing an inference worker fails its in-flight requests, but not the queued requests', async () => {
  const inWork = [queue.submit(images(blockSize)), queue.submit(images(blockSize))];
  const waiting = queue.submit(images(blockSize));
  const answering = (await children()).find((pid) => !processesBefore.includes(pid));
  const failed = Promise.all(inWork.map((one) => assert.rejects(one, { code: 'OutOfMemory' })));
  process.kill(Number(answering), 'SIGKILL');
  await failed;
  assert.equal((await waiting).length, blockSize);
  assert.deepEqual(lost, ['OutOfMemory']);
});

test('the prediction queue divides waiting requests evenly among the workers', () => {
  const taken = (samples: readonly number[], samplesAtOnce: number, processes: number): number =>
    nextBatch(samples.map((count) => ({ request: images(count) })), { samplesAtOnce, processes }).length; // biome-ignore format: a line
  assert.equal(taken([1, 1, 1, 1, 1, 1, 1, 1], 32, 1), 8);
  assert.equal(taken([1, 1, 1, 1, 1, 1, 1, 1], 32, 2), 4);
  assert.equal(taken([1, 1, 1, 1, 1, 1, 1, 1], 1, 2), 1);
  assert.equal(taken([9, 1], 1, 2), 1);
  assert.equal(taken([1, 1, 1], 32, 2), 2);
});

test('an uploaded video is kept in a temporary file only while it is processed', async (context) => {
  const seen: { file: string; content: string; waiting: number }[] = [];
  scriptedModels(context, {
    async predict({ samples: [sample] }) {
      seen.push({ file: String(sample), content: await readFile(String(sample), 'utf8'), waiting: own.waiting() });
      return { predictions: [{ kind: 'unreadable', reason: 'is torn' }] };
    },
  });
  const result = { task: 'videoClassification', graph: { layers: [] }, weights: new Map(), preprocessing: {} } as never;
  const own = await openPredictionQueue({ result, engine: 'cpu', env: {}, processes: 1, onLost: () => undefined });
  context.after(() => own.close());
  assert.deepEqual(await own.submit([{ name: 'a.mp4', bytes: Buffer.from('frames') }]), [{ error: 'is torn' }]);
  assert.deepEqual(
    seen.map(({ file, content, waiting }) => [existsSync(file), content, waiting]),
    [[false, 'frames', 1]],
  );
  assert.equal(own.waiting(), 0);
});

test("the prediction queue applies each image's own confidence threshold within a batch", async (context) => {
  const predicted = { kind: 'predicted', outputs: new Float32Array() } as const;
  scriptedModels(context, { predict: ({ samples }) => ({ predictions: samples.map(() => predicted) }) });
  context.mock.method(objectiveOf('objectDetection').predictions, 'format', (...given: unknown[]) => ({
    fields: { from: (given.at(-1) as PredictionContext).scoreMin },
  }));
  const preprocessing = { ...pixelPresets.unit, width: 4, height: 4, resize: 'squash' };
  const result = { task: 'objectDetection', graph: { layers: [] }, weights: new Map(), preprocessing } as never;
  const own = await openPredictionQueue({ result, engine: 'cpu', env: {}, processes: 1, onLost: () => undefined });
  context.after(() => own.close());
  const image = { name: 'a.png', bytes };
  const answers = await own.submit([{ ...image, score: 0.25 }, image, { ...image, score: 0 }]);
  assert.deepEqual(answers, [{ from: 0.25 }, { from: undefined }, { from: 0 }]);
});

test('requests that are batched together each get their own predictions', async (context) => {
  const models = scriptedModels(context, {
    prepare: () => ({ samplesAtOnce: 8 }),
    predict({ samples, isSoon }) {
      const texts = samples.map((sample) => Buffer.from(sample as Uint8Array).toString());
      if (texts.includes('!') || !isSoon) throw new ThawError('NonFinite', 'no number');
      return { predictions: texts.map((reason) => ({ kind: 'unreadable', reason })) };
    },
  });
  const result = { task: 'imageClassification', graph: { layers: [] }, weights: new Map(), preprocessing: {} } as never;
  const own = await openPredictionQueue({ result, engine: 'cpu', env: {}, processes: 1, onLost: () => undefined });
  context.after(() => own.close());
  const submit = (letters: string) => own.submit(Array.from(letters, (name) => ({ name, bytes: Buffer.from(name) })));
  await Promise.all(['a', '!'].map((letters) => assert.rejects(submit(letters), { code: 'NonFinite' })));
  const requests = ['a', 'bcd', 'ef'];
  const expected = requests.map((letters) => Array.from(letters, (error) => ({ error })));
  assert.deepEqual([await Promise.all(requests.map(submit)), models.length], [expected, 1]);
});
