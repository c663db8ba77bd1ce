import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { after, it, type TestContext } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { checkCommand, checkNewExports, withExportChecks } from '../commands/model-check.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { watchScratch } from '../testing/scratch-folders.ts';
import { type Spawned, scriptedModels, scriptedPrograms } from '../testing/scripted-processes.ts';
import { writeTextResult } from '../testing/text-results.ts';
import type { RunEnding, RunView } from '../view/run-view.ts';
import { checkExports } from './check-exports.ts';
import type { RuntimeOutput } from './export-runtime.ts';
import { llamaCpp } from './llama-cpp.ts';

const folder = await temporaryFolder({ after });
const { out } = await writeTextResult(folder, 'chat');
const files = resultFiles(out);

/** The model has a context length of 48, one token per byte, and this stop token. */
const end = 256;
const tokensOf = (text: string): number[] => [...Buffer.from(text)];
const turns = [{ role: 'user', content: 'A' }];
const questions = [
  { turns, text: 'u:Aa:', tokens: tokensOf('u:Aa:') },
  { text: 'Hi', tokens: tokensOf('Hi') },
  { text: 'a long question of thirty signs', tokens: tokensOf('a long question of thirty signs') },
];
await writeFile(files.questions, JSON.stringify({ version: 1, questions }));

const [y, n] = tokensOf('yn') as [number, number];
const sure = (token: number, less = 0) => [[token, -0.25 - less], [n, -4]] as const; // biome-ignore format: a table
const aWorld = () => capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });

/** Thaw's model answers "y" to everything. Returns what it was asked to read. */
function thawSaysYes(context: TestContext): readonly unknown[] {
  const read: unknown[] = [];
  scriptedModels(context, {
    likeliest({ written }) {
      read.push(written);
      return { likeliest: [sure(y), sure(end)] };
    },
  });
  return read;
}

/** Fakes a program that reads its questions from a file, and writes its answers to another one. */
async function answerByFiles({ args, child }: Spawned, changes: readonly Partial<RuntimeOutput>[] = []) {
  const [prompt = '', answered = ''] = args.slice(-2);
  const wanted = JSON.parse(await readFile(prompt, 'utf8'));
  const outputs = questions.map(({ text, tokens }, i) => {
    return { text, question: tokens, answer: [y, end], likeliest: [sure(y), sure(end)], isEnded: true, ...changes[i] };
  });
  await writeFile(answered, JSON.stringify(outputs));
  await child.end(0);
  return wanted;
}

const check = (count: number, ...formats: ('safetensors' | 'onnx' | 'gguf')[]) =>
  checkExports(aWorld(), out, { formats, questions: count, engine: 'cpu', report: () => undefined });

it('the export check verifies safetensors with transformers and ONNX with transformers.js', async (context) => {
  await writeFiles('/', { [files.writerOnnx]: '' });
  const read = thawSaysYes(context);
  const prompt: Promise<Record<string, unknown>>[] = [];
  scriptedPrograms(context, (spawned) => prompt.push(answerByFiles(spawned)));
  const same = { outcome: 'same', questions: 2, tokens: 4, ties: 0, largestDifference: 0, differences: [] };
  assert.deepEqual(await check(2, 'safetensors', 'onnx'), [
    { format: 'safetensors', program: 'transformers', ...same },
    { format: 'onnx', program: 'transformers.js', ...same },
  ]);
  assert.deepEqual(
    read,
    questions.slice(0, 2).map(({ tokens }) => ({ question: tokens, answer: [y, end], listed: 8 })),
  );
  const wanted = [
    { prompt: turns, tokensMax: 32 },
    { prompt: 'Hi', tokensMax: 32 },
  ];
  for (const one of await Promise.all(prompt)) {
    assert.deepEqual(
      [one.folder, one.questions, one.contextLength, one.listed],
      [files.modelFolder, wanted, 5 + 32, 8],
    );
  }
  await check(3, 'onnx');
  assert.equal((await prompt[2])?.contextLength, 48 - 1);
});

it('the export check reports for each mismatching prompt whether the weights or the tokenizer differ', async (context) => {
  thawSaysYes(context);
  const changes = [
    { likeliest: [sure(y, 0.5), sure(end)] },
    { likeliest: [sure(y, 1 / 64), sure(end)] },
    { question: [1] },
  ];
  scriptedPrograms(context, (spawned) => answerByFiles(spawned, changes));
  const [found] = await check(3, 'safetensors');
  assert.ok(found?.outcome === 'differs');
  assert.deepEqual([found.questions, found.tokens, found.largestDifference], [3, 4, 0.5]);
  assert.deepEqual(
    found.differences.map(({ question, fault }) => `${question} ${fault}`),
    ['1 weights', '3 tokenizer'],
  );
  const message = /^safetensors in transformers differs .* 2 of 3 prompts .*weights .*: prompt 1, /;
  await assert.rejects(checkNewExports(aWorld(), out, ['safetensors']), { code: 'ExportDiffers', message });
});

it('the export check reports "unchecked" if the Python process that runs the exported model is killed', async (context) => {
  const started = scriptedPrograms(context, ({ child }) =>
    setImmediate(() => (started.length === 1 ? child.kill('SIGKILL') : process.emit('SIGINT', 'SIGINT'))),
  );
  const [found] = await check(1, 'safetensors');
  assert.ok(found?.outcome === 'unchecked');
  assert.match(found.reason, /^python3 .*SIGKILL/);
  await assert.rejects(check(1, 'safetensors'), { code: 'Cancelled', message: 'SIGINT stopped the check' });
  assert.equal(started[1]?.child.signal, 'SIGKILL');
});

interface Sent {
  readonly content: string;
  readonly prompt: readonly number[];
  readonly grammar?: string;
}

/** Fakes llama-server. `complete`: its reply to a request for one token; null where it fails. */
function llamaServer(context: TestContext, complete: (sent: Sent) => object | null): readonly Spawned[] {
  return scriptedPrograms(context, ({ args }) => {
    const server = createServer(async (request, response) => {
      if (request.url === '/health') return void response.end('{}');
      const sent = (await json(request)) as Sent;
      if (request.url === '/apply-template') return void response.end('{"prompt": "u:Aa:"}');
      const reply = request.url === '/tokenize' ? { tokens: tokensOf(sent.content) } : complete(sent);
      response.writeHead(reply ? 200 : 500).end(JSON.stringify(reply));
    }).listen(args[args.indexOf('--host') + 1]);
    context.after(() => server.close());
  });
}

function completed(token: number, likeliest = token): object {
  const listed = sure(likeliest).map(([id, logprob]) => ({ id, logprob }));
  return {
    tokens: [token],
    stop_type: token === end ? 'eos' : 'limit',
    completion_probabilities: [{ top_logprobs: listed }],
  };
}

it('the GGUF export check queries llama.cpp token by token until EOS', async (context) => {
  await writeFile(files.gguf, '');
  thawSaysYes(context);
  const prompts: string[] = [];
  const started = llamaServer(context, ({ prompt }) => {
    prompts.push(Buffer.from(prompt).toString());
    return completed(prompt.at(-1) === y ? end : y);
  });
  const world = { ...aWorld(), env: { LLAMA_API_KEY: 'mine', LANG: 'C' } };
  await checkCommand(world).parseAsync(['out', '--format', 'gguf', '--questions', '2', '--engine', 'cpu'], {
    from: 'user',
  });
  assert.match(world.stdoutText(), /^gguf in llama\.cpp matches .* 2 prompts, 4 tokens\n$/);
  assert.deepEqual(prompts, ['u:Aa:', 'u:Aa:y', 'Hi', 'Hiy']);
  assert.deepEqual(
    started.map(({ env, child }) => [env, child.signal]),
    [[{ LANG: 'C' }, 'SIGKILL']],
  );
  assert.ok(started[0]?.args.join(' ').includes(`--model ${files.gguf} --ctx-size 37 `));
});

it('the GGUF export check falls back to grammar-constrained decoding if a llama.cpp request fails', async (context) => {
  await writeFile(files.gguf, '');
  const read = thawSaysYes(context);
  llamaServer(context, ({ prompt, grammar }) =>
    prompt.at(-1) === y ? completed(end) : grammar ? completed(97, y) : null,
  );
  assert.equal((await check(1, 'gguf'))[0]?.outcome, 'same');
  assert.deepEqual(read, [{ question: tokensOf('u:Aa:'), answer: [y, end], listed: 8 }]);
});

it('the export check still verifies the ONNX export if Python is missing', async (context) => {
  await writeFiles('/', { [files.writerOnnx]: '' });
  thawSaysYes(context);
  scriptedPrograms(context, (spawned) =>
    spawned.args.includes('python3') ? spawned.child.end(127) : answerByFiles(spawned),
  );
  const checks = await check(1, 'safetensors', 'onnx');
  assert.deepEqual(
    checks.map(({ outcome }) => outcome),
    ['unchecked', 'same'],
  );
});

it('llama.cpp generation stops at the token limit and at the context length', async (context) => {
  llamaServer(context, () => completed(y));
  const prompt = [
    { prompt: 'Hi', tokensMax: 1 },
    { prompt: 'Hey', tokensMax: 9 },
  ];
  const { signal } = new AbortController();
  const outputs = await llamaCpp.generate({
    files,
    questions: prompt,
    contextLength: 5,
    listed: 2,
    folder,
    env: {},
    signal,
  });
  assert.deepEqual(
    outputs?.map(({ answer, isEnded }) => [answer, isEnded]),
    [
      [[y], false],
      [[y, y], false],
    ],
  );
});

it('thaw model check fails with ExportDiffers if the exported tokenizer gives different tokens', async (context) => {
  thawSaysYes(context);
  scriptedPrograms(context, (spawned) => answerByFiles(spawned, [{ question: [1] }]));
  const checking = checkCommand(aWorld()).parseAsync(['out', '--format', 'safetensors', '--engine', 'cpu'], {
    from: 'user',
  });
  await assert.rejects(checking, { code: 'ExportDiffers', message: / 1 of 3 prompts .*tokenizer/ });
  const ending = { kind: 'succeeded' } as RunEnding;
  assert.deepEqual(await withExportChecks(aWorld(), folder, ending, {} as RunView), ending);
});

it("the export check scores each exported model's generated tokens with the original model", async (context) => {
  await writeFiles('/', { [files.writerOnnx]: '' });
  const [read, left] = [thawSaysYes(context), watchScratch(context)];
  const started = scriptedPrograms(context, (spawned) =>
    answerByFiles(spawned, spawned.args.includes('python3') ? [] : [{ answer: [n, end] }]),
  );
  await check(1, 'safetensors', 'onnx');
  assert.deepEqual(
    read,
    [y, n].map((first) => ({ question: tokensOf('u:Aa:'), answer: [first, end], listed: 8 })),
  );
  assert.deepEqual([started[0]?.env?.HF_HUB_OFFLINE, left()], ['1', []]);
});

it('the export check runs llama.cpp with chat templates, greedy decoding and a float32 KV cache', async (context) => {
  const sent: Sent[] = [];
  const started = llamaServer(context, (one) => {
    sent.push(one);
    return completed(end);
  });
  const { signal } = new AbortController();
  await llamaCpp.generate({
    files,
    questions: [{ prompt: 'y', tokensMax: 9 }],
    contextLength: 5,
    listed: 2,
    folder,
    env: {},
    signal,
  });
  assert.deepEqual(sent, [
    { prompt: [y], n_predict: 1, temperature: 0, repeat_penalty: 1, n_probs: 2, return_tokens: true },
  ]);
  assert.match(
    started[0]?.args.join(' ') ?? '',
    / --jinja --cache-type-k f32 --cache-type-v f32 --flash-attn off .* --offline$/,
  );
});

it('a llama.cpp server that crashes without an error message is restarted a limited number of times', async (context) => {
  const logs = ['loading model', 'error loading model: missing tensor', ...Array(4).fill('loading model')];
  const started = scriptedPrograms(context, ({ child }) => child.end(1, { stderr: logs[started.length - 1] }));
  const { signal } = new AbortController();
  const generate = () =>
    llamaCpp.generate({ files, questions: [], contextLength: 5, listed: 2, folder, env: {}, signal });
  await assert.rejects(generate(), { message: /^llama-server .*code 1: error loading model: missing tensor$/ });
  assert.equal(new Set(started.map(({ args }) => args[args.indexOf('--host') + 1])).size, 2);
  await assert.rejects(generate(), { message: /^llama-server .*code 1: loading model$/ });
  assert.equal(started.length, 6);
});
