import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import { sampleToken } from '@thaw/engine/text-generation/sample-token.ts';
import { completePrompts } from './complete-prompts.ts';

const end = 9;
/** A model that generates the last token plus one, and 0 after 4, so a sequence that starts below 5 never ends. */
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

it('a chat completion runs until EOS or the sequence length, and reports progress for each token', async () => {
  const ticks: (number | undefined)[] = [];
  const board = { tick: (samples?: number) => void ticks.push(samples) };
  const asked = { seed: 1, rank: 0, members: 1, board, checkCanceled: async () => undefined };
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
  seed: 1,
  rank: 0,
  members: 1,
  board: { tick: () => undefined },
  checkCanceled: async () => undefined,
  prompts: [{ tokens: [6] }, { tokens: [7] }, { tokens: [8] }],
  settings: { tokens: 60, chat: { end } },
};

it('prompts are assigned to trainers round-robin', async () => {
  const ofMember = (rank: number) => completePrompts(counting, { ...threePrompts, rank, members: 2 });
  assert.deepEqual(await ofMember(0), [
    { prompt: 0, tokens: [7, 8, end] },
    { prompt: 2, tokens: [end] },
  ]);
  assert.deepEqual(await ofMember(1), [{ prompt: 1, tokens: [8, end] }]);
});

it('prompt completion stops as soon as it is canceled', async () => {
  const checkCanceled = () => Promise.reject(new Error('superseded'));
  await assert.rejects(completePrompts(counting, { ...threePrompts, checkCanceled }), /superseded/);
});

it("a prompt's sampled completion is reproducible from the job's seed and the prompt's index", async () => {
  const logits = Float32Array.from({ length: 10 }, (_, token) => -token / 3);
  const model = { ...counting, generator: () => ({ read: () => logits, restart() {}, dispose() {} }) };
  const asked = { ...threePrompts, seed: 7, rank: 1, members: 2, settings: { tokens: 60 } };
  const stream = keyedStream(7, 'generate', 1);
  const tokens = Array.from({ length: 48 }, () => sampleToken(logits, { temperature: 0.8, topP: 0.95 }, stream));
  assert.deepEqual(await completePrompts(model, asked), [{ prompt: 1, tokens }]);
});
