// NER, question answering and chat through the CLI: training and inference.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it, type TestContext } from 'node:test';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { tinyGemma, writeTinyDecoder } from '../support/fixtures/tiny-gemma.ts';
import { aTinyJob } from '../support/fixtures/tiny-job.ts';
import {
  chatChanges,
  entityChanges,
  writeTinyChat,
  writeTinyEntities,
  writeTinyTexts,
} from '../support/fixtures/tiny-texts.ts';
import { copyTrained } from '../support/fixtures/trained-models.ts';
import { pythonWith } from '../support/python.ts';
import { runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';
import { trainedAgain, trainedTwice } from '../support/trained-twice.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  await writeTinyTexts(folder);
});

it('an NER model learns a synthetic task, with bitwise identical weights for 1 and 3 trainers', async () => {
  await writeTinyEntities(folder);
  await writeFile(path.join(folder, 'names.yaml'), aTinyJob({ spec: entityChanges }));
  await writeFile(path.join(folder, 'letter.txt'), 'DAB is in ce7.');
  const [{ test }] = await trainedTwice(folder, 'names.yaml', 'names');
  assert.equal((test as unknown as Record<string, number>).entityF1, 1);
  const { stdout } = await runThaw(['predict', 'names', 'letter.txt', '--json'], { cwd: folder });
  const { entities } = JSON.parse(stdout) as { readonly entities: readonly { class: string; text: string }[] };
  assert.deepEqual(
    entities.map(({ class: name, text }) => `${name} ${text}`),
    ['PER DAB', 'LOC ce7'],
  );
  const stored = (name: string) => readFile(path.join(folder, 'names', name), 'utf8');
  assert.match(await stored('model/graph.json'), /"decoding": ?"viterbi"/);
  assert.match(await stored('preprocessing.json'), /"joinsIdentifiers": ?true/);
  const evaluated = await runThaw(['evaluate', 'names', 'names.jsonl', '--include-seen', '--json'], { cwd: folder });
  assert.equal((JSON.parse(evaluated.stdout) as { readonly entityF1: number }).entityF1, 1);
});

it('a question-answering model gets bitwise identical weights with 1 and 3 trainers', async () => {
  await copyTrained('questionAnswering', folder, { job: 'questions.yaml', out: 'answered' });
  const [{ test }] = await trainedAgain(folder, 'questions.yaml', 'answered');
  assert.equal((test as unknown as Record<string, number>).exactMatch, 1);
  const args = ['predict', 'answered', '--question', 'where?', '--json', '--context'];
  const answers = [];
  for (const context of ['DAB is in ce7.', 'DAB is away.']) {
    const { stdout } = await runThaw([...args, context], { cwd: folder });
    const { answer, start, end } = JSON.parse(stdout) as Record<string, unknown>;
    answers.push([answer, start, end]);
  }
  assert.deepEqual(answers, [['ce7', 10, 13], ['', undefined, undefined]]); // biome-ignore format: a table
  const evaluated = await runThaw(['evaluate', 'answered', 'questions.jsonl', '--include-seen', '--json'], {
    cwd: folder,
  });
  assert.equal((JSON.parse(evaluated.stdout) as { readonly exactMatch: number }).exactMatch, 1);
});

it('a chat model learns from conversations, with bitwise identical weights for 1 and 3 trainers', async (context) => {
  await copyTrained('chat', folder, { job: 'chat.yaml', out: 'answers' });
  const [{ test, completions }] = await trainedAgain(folder, 'chat.yaml', 'answers');
  assert.ok(((test as unknown as Record<string, number>).perplexity as number) < 1.2, JSON.stringify(test));
  assert.ok(
    completions?.every(({ prompt, after }) => (/^[A-E]+\n$/.test(prompt) ? 'yes' : 'no') === after),
    JSON.stringify(completions),
  );
  for (const [question, answer] of [
    ['BEAD', 'yes'],
    ['bead', 'no'],
  ] as const) {
    const { stdout } = await runThaw(['generate', 'answers', question, '--temperature', '0', '--json'], {
      cwd: folder,
    });
    const { text, ended } = JSON.parse(stdout) as { readonly text: string; readonly ended: boolean };
    assert.deepEqual([text, ended], [answer, true]);
  }
  const { said } = await runThaw(['generate', 'answers', ''], { cwd: folder });
  assert.match(said, /\[DataInvalid\].*empty question/);
  const evaluated = await runThaw(['evaluate', 'answers', 'chat.jsonl', '--include-seen', '--json'], { cwd: folder });
  assert.equal((JSON.parse(evaluated.stdout) as { readonly nextTokens: number }).nextTokens, 1);
  await context.test('the OpenAI client can query the trained chat model through `thaw serve`', queryWithOpenAiClient);
});

it('a Gemma model trained with gradual unfreezing stops generating at the end of a turn', async () => {
  await writeTinyChat(folder);
  await writeTinyDecoder(path.join(folder, 'gemma'), { ...tinyGemma, num_hidden_layers: 2, sliding_window_pattern: 2 });
  const stages = [
    { name: 'last', trainable: ['last(1)'], epochs: 2 },
    { name: 'all', trainable: ['backbone/**'], epochs: 18 },
  ];
  const spec = {
    ...chatChanges,
    model: { source: 'file:gemma', input: { preset: undefined, tokens: 40 }, head: undefined },
    train: { microBatch: 2, optimizer: { adam: { learningRate: 0.01 } }, schedule: { stages } },
  };
  await writeFile(path.join(folder, 'gemma.yaml'), aTinyJob({ spec }));
  await thawOutput(['run', 'gemma.yaml', '--out', 'thawed'], { cwd: folder });
  for (const [question, answer] of Object.entries({ BEAD: 'yes', bead: 'no' })) {
    const args = ['generate', 'thawed', question, '--temperature', '0', '--json'];
    const { text, ended } = JSON.parse((await runThaw(args, { cwd: folder })).stdout);
    assert.deepEqual([text, ended], [answer, true]);
  }
  const { stdout, said } = await runThaw(['model', 'export', 'thawed', '--format', 'onnx'], { cwd: folder });
  assert.equal(stdout, 'thawed/model/onnx/model.onnx\n', said);
});

async function queryWithOpenAiClient(context: TestContext): Promise<void> {
  const python = await pythonWith(['openai==3.76.1']);
  if (typeof python === 'string') return context.skip(python);
  const thaw = await startThaw(['serve', 'answers', '--json', '--listen', '127.0.0.1:0', '--processes', '1'], {
    cwd: folder,
  });
  context.after(() => {
    thaw.kill('SIGTERM');
    return thaw.ended;
  });
  const url = await until(thaw, () => /"url":"(.*?)"/.exec(thaw.stdout())?.[1]);
  const { model, ...responses } = JSON.parse(
    await python.run(path.join(import.meta.dirname, 'openai_client.py'), [`${url}v1`]),
  );
  assert.equal(model, JSON.parse(await readFile(path.join(folder, 'answers/report.json'), 'utf8')).name);
  // biome-ignore format: a table
  assert.deepEqual(responses, {
    answers: [['yes', 'stop'], ['no', 'stop'], ['yes', 'stop']],
    pieces: ['y', 'e', 's'],
    usage: [[8, 3], [8, 3]],
    cached: 11,
    ended: [['y', 'stop'], ['ye', 'length']],
    refused: [['n', 'unsupported_parameter'], ['tool_choice', 'unsupported_parameter'], ['messages', 'context_length_exceeded']],
  });
}
