import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { scriptedModels, withoutPauses } from '@thaw/cli/testing/scripted-processes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeTinyResult } from '../../../test/support/fixtures/tiny-result.ts';
import { textChanges, writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';
import { openTrainedModel, type TrainedModel } from '../model/open-trained-model.ts';
import { type GenerationQueue, openGenerationQueue, requireCapacity } from './generation-queue.ts';

let folder = '';
let result: TrainedModel;
let queue: GenerationQueue;
before(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-writing-'));
  await writeTinyResult(folder, { formats: ['safetensors'], changes: { spec: textChanges }, write: writeTinyTexts });
  result = await openTrainedModel(path.join(folder, 'out'));
  queue = await openGenerationQueue({ result, engine: 'cpu', env: {}, processes: 1, onLost: () => undefined });
});
after(async () => {
  await queue.close();
  await rm(folder, { recursive: true, force: true });
});

const request = { text: 'This', tokens: 8, temperature: 0.8, topP: 0.95, seed: 1 };

test('the generation queue returns the same text for the same seed, regardless of other requests', async () => {
  const { signal } = new AbortController();
  const pieces: string[] = [];
  const [first, other, again] = await Promise.all([
    queue.write(request, { onText: (text) => void pieces.push(text), signal }),
    queue.write({ ...request, text: 'Another one', seed: 2 }, { onText: () => undefined, signal }),
    queue.write(request, { onText: () => undefined, signal }),
  ]);
  assert.equal(pieces.join(''), first.text);
  assert.ok(pieces.length > 1);
  assert.equal(again.text, first.text);
  assert.notEqual(other.text, first.text);
});

test('the generation queue cancels the running and queued requests of a disconnected client', async () => {
  const leaving = new AbortController();
  const { signal } = leaving;
  const long = queue.write({ ...request, tokens: 100_000 }, { onText: () => leaving.abort(), signal });
  const waiting = assert.rejects(queue.write(request, { onText: () => undefined, signal }), { code: 'Cancelled' });
  assert.ok((await long).tokens < 100_000);
  await waiting;
});

test('the generation queue counts pending requests and is full at 64', async () => {
  const listener = { onText: () => undefined, signal: AbortSignal.abort() };
  const write = () => queue.write(request, listener).catch(() => null);
  const waiting = Array.from({ length: 63 }, write);
  requireCapacity(queue);
  waiting.push(write());
  assert.throws(() => requireCapacity(queue), /busy/);
  await Promise.all(waiting);
  assert.equal(queue.waiting(), 0);
});

test('a generation worker is replaced after an out-of-memory error, but not after an invalid request', async (context) => {
  withoutPauses(context);
  const models = scriptedModels(context, {
    generate({ request: { text } }) {
      if (text === 'DataInvalid' || text === 'OutOfMemory') throw new ThawError(text, 'no');
      return { written: { text: 'on', tokens: 1, givenTokens: 0, sparedTokens: 0, isEnded: true, seconds: 0 } };
    },
  });
  const own = await openGenerationQueue({ result, engine: 'cpu', env: {}, processes: 1, onLost: () => undefined });
  context.after(() => own.close());
  const write = (text: string) =>
    own.write({ ...request, text }, { onText() {}, signal: new AbortController().signal });
  for (const [code, processes] of [
    ['DataInvalid', 1],
    ['OutOfMemory', 2],
  ] as const) {
    await assert.rejects(write(code), { code });
    assert.deepEqual([(await write('Go')).text, models.length], ['on', processes]);
  }
});
