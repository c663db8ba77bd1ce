import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { textChanges, writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { watchScratch } from '../testing/scratch-folders.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { writeTextResult } from '../testing/text-results.ts';
import { evaluateCommand } from './evaluate.ts';
import { generateCommand } from './generate.ts';
import { labelCommand } from './label.ts';
import { predictCommand } from './predict.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  const formats = ['safetensors'] as const;
  await writeTinyResult(folder, { formats, changes: { spec: textChanges }, write: writeTinyTexts });
  await writeTextResult(path.join(folder, 'chat'), 'chat');
});

/** Runs `thaw generate` on the plain engine. */
async function generate(args: readonly string[], stdin?: string): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache'), ...(stdin && { stdin }) });
  const all = ['out', '--engine', 'cpu', '--tokens', '8', ...args];
  await generateCommand(world).exitOverride().parseAsync(all, { from: 'user' });
  return world;
}

async function written(args: readonly string[], stdin?: string): Promise<Record<string, unknown>> {
  const { seconds, ...found } = JSON.parse((await generate([...args, '--json'], stdin)).stdoutText());
  assert.equal(typeof seconds, 'number');
  return found;
}

it('thaw generate is deterministic for a seed, with the prompt as an argument or on stdin', async () => {
  const [first, again, other] = [
    await written(['This']),
    await written([], 'This\n'),
    await written(['This', '--seed', '2']),
  ];
  assert.deepEqual(again, first);
  assert.notEqual(other.text, first.text);
  assert.deepEqual([first.prompt, first.tokens, first.ended], ['This', 8, false]);
});

it('thaw generate prints the prompt and its continuation', async () => {
  const world = await generate(['This']);
  assert.match(world.stdoutText(), /^This.+\n$/s);
  assert.equal(world.stderrText(), '');
});

it('thaw generate stops at the EOS token that was saved with the fine-tuned model', async () => {
  const config = JSON.parse(await readFile(path.join(folder, 'out/model/tokenizer_config.json'), 'utf8'));
  assert.deepEqual(config, { model_max_length: 48, eos_token: '<|endoftext|>' });
  const { ended, tokens } = await written(['', '--temperature', '100', '--tokens', '3000']);
  assert.ok(ended === true && Number(tokens) < 3000, `${tokens} tokens`);
});

it('thaw generate warns about a prompt beyond the context length, and uses its last tokens', async () => {
  const world = await generate(['Many words '.repeat(9)]);
  assert.match(world.stderrText(), /^.* 99 tokens, .* last 24\n$/);
});

it('thaw predict rejects a language model and suggests thaw generate', async () => {
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  await assert.rejects(predictCommand(world).parseAsync(['out', 'texts'], { from: 'user' }), {
    code: 'ModelInvalid',
    message: /^out: .*`thaw generate out "The"`$/,
  });
});

it("thaw evaluate computes a language model's perplexity on a JSONL file or a single text file", async () => {
  const lines = Array.from({ length: 20 }, (_, i) => `This is line ${i}.`);
  await writeFile(path.join(folder, 'one.txt'), lines.join('\n\n'));
  await writeFile(path.join(folder, 'lines.jsonl'), lines.map((text) => JSON.stringify({ text })).join('\n'));
  for (const [data, letters] of [
    ['one.txt', 400],
    ['lines.jsonl', 360],
  ] as const) {
    // biome-ignore format: a table
    const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
    await evaluateCommand(world).parseAsync(['out', data, '--json', '--engine', 'cpu'], { from: 'user' });
    const { count, perplexity } = JSON.parse(world.stdoutText());
    assert.ok(Math.abs(count - letters / 16) < 8, `${data}: ${count} rows of 16 letters`);
    assert.ok(perplexity > 20 && perplexity < 5000, `${data}: ${perplexity}`);
  }
});

describe('thaw generate rejects', () => {
  for (const [what, args, message] of [
    ['a temperature below 0', ['This', '--temperature', '-1'], /0 to 100/],
    ['a temperature above 100', ['This', '--temperature', '101'], /found "101"; .*0 to 100/],
    ['an empty temperature', ['This', '--temperature', ' '], /0 to 100/],
    ['a top-p of 0', ['This', '--top-p', '0'], /found "0"; expected a number above 0/],
    ['a top-p above 1', ['This', '--top-p', '2'], /expected a number above 0, at most 1/],
    ['a non-numeric seed', ['This', '--seed', 'one'], /"one"; .*integer/],
  ] as const) {
    it(what, () => assert.rejects(generate(args), { code: 'commander.invalidArgument', message }));
  }

  it('a model that cannot generate text', async () => {
    await writeTinyResult(path.join(folder, 'pictures'));
    const world = capturedWorld({ cwd: path.join(folder, 'pictures'), cacheDirectory: folder });
    await assert.rejects(generateCommand(world).parseAsync(['out', 'This'], { from: 'user' }), {
      code: 'ModelInvalid',
      message: /imageClassification, .*; expected languageModeling/,
    });
  });
});

it('thaw generate --system passes a system prompt to a chat model and prints only the reply', async (context) => {
  const cwd = path.join(folder, 'chat');
  const isRequested: unknown[] = [];
  scriptedModels(context, {
    generate({ request }, tell) {
      isRequested.push(request);
      tell({ kind: 'written', text: 'Ada' });
      return { written: { text: 'Ada', tokens: 3, givenTokens: 8, sparedTokens: 0, isEnded: true, seconds: 1 } };
    },
  });
  const world = capturedWorld({ cwd, cacheDirectory: cwd, stdin: 'Who?\r\n' });
  const args = ['out', '--system', 'Be kind.', '--top-p', '1', '--temperature', '0', '--seed', '0', '--engine', 'cpu'];
  await generateCommand(world).parseAsync(args, { from: 'user' });
  const text = [
    { role: 'system', content: 'Be kind.' },
    { role: 'user', content: 'Who?' },
  ];
  assert.deepEqual(
    [isRequested, world.stdoutText()],
    [[{ text, tokens: 1000, temperature: 0, topP: 1, seed: 0 }], 'Ada\n'],
  );
  await assert.rejects(generate(['This', '--system', 'Be kind.']), {
    code: 'ModelInvalid',
    message: /languageModeling.*--system/,
  });
});

for (const [what, args, said, tokens] of [
  ['starts an interactive session with a chat model', ['chat/out'], /^Chat with tiny\. /, []],
  ['answers a question argument without starting a chat session', ['chat/out', 'Who?'], /^$/, [1000]],
  ['reads a single question from stdin with --json', ['chat/out', '--json'], /^.*question.*Ctrl\+D\n$/, [1000]],
  ['asks for a prompt for a language model', ['out'], /^.*prompt.*Ctrl\+D\n$/, [100]],
] as const) {
  it(`thaw generate in a terminal ${what}`, async (context) => {
    const wanted: number[] = [];
    scriptedModels(context, {
      generate({ request }) {
        wanted.push(request.tokens);
        return { written: { text: '', tokens: 0, givenTokens: 0, sparedTokens: 0, isEnded: true, seconds: 1 } };
      },
    });
    const world = capturedWorld({ cwd: folder, cacheDirectory: folder, stdin: tokens.length > 0 ? 'Who?' : '' });
    Object.assign(world.stdin, { isTTY: true });
    await generateCommand(world).parseAsync([...args, '--engine', 'cpu'], { from: 'user' });
    assert.match(world.stderrText(), said);
    assert.deepEqual(wanted, tokens);
  });
}

it('thaw label rejects a language model', async () => {
  const command = labelCommand(capturedWorld({ cwd: folder, cacheDirectory: folder }));
  const message = /^out: .*languageModeling; expected [^`]*$/;
  await assert.rejects(command.parseAsync(['out', 'texts', '--to', 'new'], { from: 'user' }), { message });
});

it('thaw evaluate rejects texts that are too short to fill one training sequence', async (context) => {
  const left = watchScratch(context);
  await writeFile(path.join(folder, 'short.txt'), 'Hi');
  const command = evaluateCommand(capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') }));
  const message = /^DATA: .*sequence of 16 tokens/;
  await assert.rejects(command.parseAsync(['out', 'short.txt', '--engine', 'cpu'], { from: 'user' }), { message });
  assert.deepEqual(left(), []);
});
