import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Inference } from '@thaw/inference/process/inference-process.ts';
import type { Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { runChat } from './run-chat.ts';

/** Types keys at each new prompt, and Ctrl-D after them, to a model that says each question again in capitals. */
async function talked(typed: readonly string[], system?: string, columns = 80, isPiped = false) {
  const stdin = new PassThrough();
  const world = { ...capturedWorld({ cwd: '.', cacheDirectory: '.' }), stdin };
  const left = [...typed];
  Object.assign(world.stderr, { isTTY: true, hasColors: () => false, columns });
  Object.assign(world.stdout, { isTTY: !isPiped, columns });
  world.stderr.on('data', (shown) => {
    if (String(shown).includes('[?2004h')) setImmediate(() => stdin.write(left.shift() ?? '\x04'));
  });
  const isRequested: string[][] = [];
  const seeds: number[] = [];
  const generate: Inference['generate'] = async (request, tell) => {
    const said = (request.text as readonly Turn[]).map(({ content }) => content);
    isRequested.push(said);
    seeds.push(request.seed);
    assert.deepEqual([request.tokens, request.temperature, request.topP, request.mayForget], [9, 0, 1, true]);
    if (said.at(-1) === 'huge') throw new ThawError('OutOfMemory', 'the process was ended');
    if (said.at(-1) === 'long') throw new ThawError('DataInvalid', 'found too much');
    if (said.at(-1) === 'full') tell({ kind: 'turnsForgotten', turns: 2, contextLength: 48 });
    const text = said.at(-1) === 'hush' ? ' ' : String(said.at(-1)).toUpperCase();
    tell({ kind: 'written', text });
    if (text === 'STOP IT') {
      process.emit('SIGINT', 'SIGINT');
      tell({ kind: 'written', text: ' AT ONCE' });
    }
    const isEnded = !['ON', 'EDGE', 'STOP IT'].includes(text);
    return { text, tokens: text === 'EDGE' ? 4 : 9, givenTokens: 0, sparedTokens: 0, isEnded, seconds: 0 };
  };
  await runChat(world, { generate }, { name: 'echo', system, tokens: 9, temperature: 0, topP: 1, seed: 1 });
  return { isRequested, seeds, world };
}

test('chat sends the system prompt followed by all previous turns', async () => {
  const { isRequested, world } = await talked(['a\r', '\rb\r'], 'Be loud.');
  assert.deepEqual(isRequested.at(-1), ['Be loud.', 'a', 'A', 'b']);
  assert.equal(world.stdoutText(), 'A\nB\n');
});

test('chat sends pasted or backslash-continued lines as one message', async () => {
  const { isRequested } = await talked([
    'a\\\rb\r',
    '\x1b[200~c\rd\x1b[201~!\r',
    'wrong\\\rtoo\x03e\r',
    '\x03',
    'never\r',
  ]);
  assert.deepEqual(
    isRequested.map((said) => said.at(-1)),
    ['a\nb', 'c\nd!', 'e'],
  );
});

test('messages that do not fit the context length are dropped from the chat history', async () => {
  const { isRequested, world } = await talked(['a\r', 'long\r', 'full\r', 'on\r']);
  assert.deepEqual(isRequested.slice(2), [
    ['a', 'A', 'full'],
    ['full', 'FULL', 'on'],
  ]);
  assert.match(world.stderrText(), /found too much.* 48 tokens.* first 2 turns.* 9 tokens: .*--tokens/s);
});

test('chat increments the sampling seed for each reply', async () => {
  const { isRequested, seeds } = await talked(['hush\r', 'a\r']);
  assert.deepEqual([isRequested, seeds], [[['hush'], ['a']], [1, 2]]); // biome-ignore format: a table
});

test('chat warns about a reply cut off by the context length, but not about a reply stopped by Ctrl-C', async () => {
  const listeners = process.listenerCount('SIGINT');
  const { world } = await talked(['stop it\r', 'edge\r', 'whole\r']);
  assert.equal(world.stdoutText(), 'STOP\nEDGE\nWHOLE\n');
  assert.match(
    world
      .stderrText()
      .match(/cut off.*/g)
      ?.join('\n') ?? '',
    /^.* 4 tokens: .*context length$/,
  );
  assert.equal(process.listenerCount('SIGINT'), listeners);
});

test('chat wraps replies and notices at the terminal width', async () => {
  const { world } = await talked(['one two three four five\r'], undefined, 20);
  assert.equal(world.stdoutText(), 'ONE TWO THREE FOUR\nFIVE\n');
  assert.match(world.stderrText(), /^.* echo\.\n(.{1,20}\n){4}/);
});

test('an out-of-memory error in the model ends the chat session with the code OutOfMemory', () =>
  assert.rejects(talked(['huge\r']), { code: 'OutOfMemory' }));

test('chat does not wrap replies written to a pipe', async () => {
  const { world } = await talked(['one two three four five\r'], undefined, 20, true);
  assert.equal(world.stdoutText(), 'ONE TWO THREE FOUR FIVE\n');
});
