import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { textClassChanges, writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { jsonLines } from '../../test/support/json-lines.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { evaluateCommand } from './evaluate.ts';
import { predictCommand } from './predict.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  const formats = ['safetensors'] as const;
  await writeTinyResult(folder, { formats, changes: { spec: textClassChanges }, write: writeTinyTexts });
});

async function predict(args: readonly string[], stdin = ''): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache'), stdin });
  await predictCommand(world)
    .exitOverride()
    .parseAsync(['out', ...args, '--json', '--engine', 'cpu'], { from: 'user' });
  return world;
}

it('thaw predict classifies texts in folders and on stdin, with the same accuracy as thaw evaluate', async () => {
  const world = await predict(['texts', '-'], 'This is text 3. It says little.\n');
  const answers = world.stdoutText().trim().split('\n').map((line) => JSON.parse(line)); // biome-ignore format: one chain
  assert.deepEqual([answers.length, world.stderrText()], [41, '']);
  const { file, ...piped } = answers.at(-1);
  const { file: _, ...same } = answers.find(({ file }) => file === 'texts/calm/3.txt');
  assert.deepEqual([file, piped], ['-', same]);
  assert.deepEqual(Object.keys(piped.probabilities).sort(), ['calm', 'loud']);

  const evaluated = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await evaluateCommand(evaluated).parseAsync(['out', 'texts', '--include-seen', '--json', '--engine', 'cpu'], {
    from: 'user',
  });
  const { count, accuracy } = JSON.parse(evaluated.stdoutText());
  const right = answers.filter(({ file, label }) => file.includes(`/${label}/`));
  assert.deepEqual([count, Math.round(accuracy * count)], [40, right.length]);
});

it('thaw predict gives the same probabilities for texts in a CSV file and in text files', async () => {
  const rows = ['text,label', '"This is text 3. It says little.\n",calm', '"This is text 4! It says little!\n",loud'];
  await writeFile(path.join(folder, 'list.csv'), rows.join('\n'));
  const answers = (world: CapturedWorld) => jsonLines(world.stdoutText());
  const listed = answers(await predict(['list.csv']));
  assert.deepEqual(listed.map(({ file }) => file), ['list.csv:2', 'list.csv:4']); // biome-ignore format: one line
  const files = answers(await predict(['texts/calm/3.txt', 'texts/loud/4.txt']));
  const probabilities = (all: typeof files) => all.map((one) => one.probabilities);
  assert.deepEqual(probabilities(listed), probabilities(files));
});

it('thaw predict reads stdin if no file is given', async () => {
  const [text] = [await predict([], 'This is text 3. It says little.\n')];
  assert.equal(JSON.parse(text.stdoutText()).file, '-');
});

it("thaw predict truncates texts at the model's maximum length, not at the training sequence length", async () => {
  const [begun, words] = ['sixteen letters ', 'and then some more'];
  const texts = [`${begun}${words}.`, `${begun}${words}!`, begun.repeat(4), `${begun.repeat(4)}!`];
  await writeFile(
    path.join(folder, 'long.jsonl'),
    texts.map((text) => JSON.stringify({ text, label: 'calm' })).join('\n'),
  );
  const world = await predict(['long.jsonl']);
  const [one, other, cut, same] = world.stdoutText().trim().split('\n').map((line) => JSON.parse(line)); // biome-ignore format: one chain
  assert.notEqual(one.probability, other.probability);
  assert.equal(cut.probability, same.probability);
  assert.deepEqual([one.cut, cut.cut, same.cut], [undefined, { tokens: 64, read: 48 }, { tokens: 65, read: 48 }]);
  assert.match(world.stderrText(), /^long\.jsonl:3 has 64 tokens.* first 48; 1 more text .*\n$/);
  const evaluated = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await evaluateCommand(evaluated).parseAsync(['out', 'long.jsonl', '--json', '--engine', 'cpu'], { from: 'user' });
  const right = [one, other, cut, same].filter(({ label }) => label === 'calm').length;
  assert.equal(JSON.parse(evaluated.stdoutText()).accuracy, right / 4);
  const warning = /^warning: 2 of 4 texts .* first 48 /m;
  assert.match(evaluated.stderrText(), warning);
});

it('thaw predict --csv writes the input texts with their predictions', async (context) => {
  const predicted = { kind: 'predicted', outputs: Float32Array.of(0.25, 0.75) } as const;
  scriptedModels(context, { predict: ({ samples }) => ({ predictions: samples.map(() => predicted) }) });
  await writeFile(path.join(folder, 'two.csv'), 'text\nOne.\nTwo!\n');
  assert.equal((await predict(['two.csv', '--csv', 'answers.csv'])).stderrText(), '2 predictions in answers.csv\n');
  assert.deepEqual((await readFile(path.join(folder, 'answers.csv'), 'utf8')).split('\n').slice(1), [
    '"two.csv:2","One.","loud",0.75,0.25,0.75',
    '"two.csv:3","Two!","loud",0.75,0.25,0.75',
    '',
  ]);
});
