import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { EngineModel } from '../engine/engine.ts';
import { chooseToken } from './choose-token.ts';
import { completePrompts } from './complete-prompts.ts';

const end = 9;
/**
 * A model that writes the token behind the one that it has read, and 0 after 4: it never ends what it begins below 5.
 */
const counting = {
  graph: { layers: [] },
  generator: () => ({
    read: (tokens: readonly number[]) =>
      Float32Array.from({ length: 10 }, (_, token) => (token === next(tokens.at(-1) as number) ? 1000 : 0)),
    restart: () => undefined,
    dispose: () => undefined,
  }),
} as unknown as EngineModel;
const next = (token: number): number => (token === 4 ? 0 : token + 1);

it('writes an answer to its end, at most as many tokens as a row has, and shows with each that it goes on', async () => {
  const ticks: (number | undefined)[] = [];
  const board = { tick: (samples?: number) => void ticks.push(samples) };
  const asked = { seed: 1, self: 0, members: 1, board, checkpoint: async () => undefined };
  const prompts = [{ tokens: [5] }, { tokens: [1] }];
  const [ended, endless] = await completePrompts(counting, {
    ...asked,
    prompts,
    settings: { tokens: 60, chat: { end } },
  });
  assert.deepEqual(ended?.tokens, [6, 7, 8, end]);
  assert.equal(endless?.tokens?.length, 60);
  assert.equal(ticks.length, 4 + 60);
  const [text] = await completePrompts(counting, { ...asked, prompts: [{ tokens: [1] }], settings: { tokens: 60 } });
  assert.equal(text?.tokens?.length, 48, 'a text has no end');
});

const threePrompts = {
  ...{ seed: 1, self: 0, members: 1, board: { tick: () => undefined }, checkpoint: async () => undefined },
  prompts: [{ tokens: [6] }, { tokens: [7] }, { tokens: [8] }],
  settings: { tokens: 60, chat: { end } },
};

it('leaves each prompt to one member, in turn', async () => {
  const ofMember = (self: number) => completePrompts(counting, { ...threePrompts, self, members: 2 });
  assert.deepEqual(await ofMember(0), [
    { prompt: 0, tokens: [7, 8, end] },
    { prompt: 2, tokens: [end] },
  ]);
  assert.deepEqual(await ofMember(1), [{ prompt: 1, tokens: [8, end] }]);
});

it('ends as soon as the work is no longer wanted', async () => {
  const checkpoint = () => Promise.reject(new Error('superseded'));
  await assert.rejects(completePrompts(counting, { ...threePrompts, checkpoint }), /superseded/);
});

it("draws each text by the job's seed and the prompt's number, at a temperature of 0.8 and a top-p of 0.95", async () => {
  const logits = Float32Array.from({ length: 10 }, (_, token) => -token / 3);
  const model = { ...counting, generator: () => ({ read: () => logits, restart() {}, dispose() {} }) };
  const asked = { ...threePrompts, seed: 7, self: 1, members: 2, settings: { tokens: 60 } };
  const stream = keyedStream(7, 'generate', 1);
  const tokens = Array.from({ length: 48 }, () => chooseToken(logits, { temperature: 0.8, topP: 0.95 }, stream));
  assert.deepEqual(await completePrompts(model, asked), [{ prompt: 1, tokens }]);
});
