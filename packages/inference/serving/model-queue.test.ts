import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { scriptedModels, withoutPauses } from '@thaw/cli/testing/scripted-processes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../../test/support/fixtures/tiny-result.ts';
import { openTrainedModel, type TrainedModel } from '../model/open-trained-model.ts';
import type { Inference } from '../process/inference-process.ts';
import { isWorkerLost, openModelQueue } from './model-queue.ts';

const folder = await temporaryFolder({ after });
let result: TrainedModel;
before(async () => {
  await writeTinyResult(folder, { formats: ['safetensors'] });
  result = await openTrainedModel(path.join(folder, 'out'));
});

const options = { engine: 'cpu', env: {}, onLost: () => assert.fail('no process is lost') } as const;

test('the inference queue closes without waiting for workers that are still loading the model', async () => {
  const opened: Inference[] = [];
  const queue = await openModelQueue<string, string>(
    { ...options, result, processes: 3 },
    {
      atOnce: 1,
      warmUp: async (inference) => opened.push(inference),
      serve: async (waiting) => waiting.shift()?.resolve('answer'),
    },
  );
  assert.equal(await queue.submit('asked'), 'answer');
  await queue.close();
  assert.equal(opened.length, 1);
  await assert.rejects(queue.submit('asked'), { code: 'Cancelled' });
});

test('the inference queue sends a request to worker 0 whenever all workers are idle', async () => {
  const opened: Inference[] = [];
  let release = (): void => undefined;
  const queue = await openModelQueue<string, number>(
    { ...options, result, processes: 2 },
    {
      atOnce: 2,
      warmUp: async (inference) => opened.push(inference),
      async serve(waiting, inference) {
        const one = waiting.shift();
        if (one?.request === 'long') await new Promise<void>((resolve) => { release = resolve; }); // biome-ignore format: a line
        one?.resolve(opened.indexOf(inference));
      },
    },
  );
  while (opened.length < 2) await turn();
  await turn();
  const long = queue.submit('long');
  assert.deepEqual(await Promise.all([queue.submit('short'), queue.submit('short')]), [1, 0]);
  release();
  assert.equal(await long, 0);
  assert.equal(await queue.submit('short'), 0);
  await queue.close();
});

test('the inference queue is unhealthy and rejects requests while a crashed worker cannot reload the model', async (context) => {
  const models = scriptedModels(context);
  const pauses = withoutPauses(context);
  let hasRoom = true;
  const lost: string[] = [];
  const open = () =>
    openModelQueue<string, string>(
      { ...options, result, processes: 1, onLost: ({ code }) => lost.push(code) },
      {
        atOnce: 1,
        warmUp: () => (hasRoom ? Promise.resolve() : Promise.reject(new ThawError('OutOfMemory', 'no room'))),
        serve: async (waiting) => waiting.shift()?.resolve('answer'),
      },
    );
  const queue = await open();
  context.after(() => queue.close());
  assert.equal(queue.unhealthy(), null);
  hasRoom = false;
  await models[0]?.end(1);
  while (lost.length === 0) await turn();
  await assert.rejects(queue.submit('asked'), { message: 'no room' });
  assert.equal(queue.unhealthy(), 'no room');
  await assert.rejects(open(), { message: 'no room' });
  hasRoom = true;
  while (queue.unhealthy() !== null) await turn();
  assert.deepEqual(
    [await queue.submit('asked'), lost.slice(0, 2), pauses[0]],
    ['answer', ['EngineUnavailable', 'OutOfMemory'], 1000],
  );
});

test('the inference queue keeps serving with one worker if another worker runs out of memory', async (context) => {
  scriptedModels(context);
  const gate = new EventEmitter();
  const [asked, lost] = [once(gate, 'asked'), once(gate, 'lost')];
  let opened = 0;
  const queue = await openModelQueue<string, string>(
    { ...options, result, processes: 2, onLost: ({ message }) => gate.emit('lost', message) },
    {
      atOnce: 1,
      async warmUp() {
        if (++opened > 1) await asked.then(() => Promise.reject(new ThawError('OutOfMemory', 'no room')));
      },
      serve: (waiting) => lost.then(() => waiting.shift()?.resolve('answer')),
    },
  );
  context.after(() => queue.close());
  const reply = queue.submit('asked');
  gate.emit('asked');
  assert.deepEqual([await reply, await lost, queue.unhealthy()], ['answer', ['no room'], null]);
});

test('an out-of-memory or engine error marks an inference worker as dead, but invalid input does not', () => {
  const codes = ['OutOfMemory', 'EngineUnavailable', 'DataInvalid'] as const;
  assert.deepEqual(
    codes.map((code) => isWorkerLost(new ThawError(code, ''))),
    [true, true, false],
  );
});

test('closing the inference queue finishes pending requests before stopping the worker', async (context) => {
  const models = scriptedModels(context);
  const queue = await openModelQueue<string, unknown>(
    { ...options, result, processes: 1 },
    {
      atOnce: 1,
      warmUp: async () => undefined,
      serve: (waiting) => turn().then(() => waiting.shift()?.resolve(models[0]?.signal)),
    },
  );
  const answers = [queue.submit('first'), queue.submit('second')];
  await queue.close();
  assert.deepEqual([await Promise.all(answers), models[0]?.signal], [[null, null], 'SIGKILL']);
});
