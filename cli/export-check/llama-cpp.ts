// Runs a GGUF file in llama.cpp's server, which listens only on a Unix socket in a private folder.

import { request } from 'node:http';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { TopLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import { z } from 'zod';
import type { Child } from '../processes/child.ts';
import type { ExportRuntime, RuntimeOutput, RuntimePrompt, RuntimeRequest } from './export-runtime.ts';
import { loadErrorOf, withExternalProcess } from './external-process.ts';

const pollMilliseconds = 50;
/**
 * llama.cpp does not flush its logging thread on exit, so on a busy machine its reason for rejecting a file is
 * sometimes lost. The server is then restarted to capture it.
 */
const attemptsMax = 4;
/** Use a float32 KV cache and attention on the CPU, so that differences do not come from llama.cpp's rounding. */
const fullPrecisionFlags = [
  '--cache-type-k',
  'f32',
  '--cache-type-v',
  'f32',
  '--flash-attn',
  'off',
  '--device',
  'none',
];

export const llamaCpp: ExportRuntime = {
  format: 'gguf',
  name: 'llama.cpp',
  needs: 'llama-server on PATH',
  files: ({ gguf }) => [gguf],
  generate: (runtimeRequest) => queryServer(runtimeRequest, 1),
};

async function queryServer(runtimeRequest: RuntimeRequest, attempt: number): Promise<RuntimeOutput[] | null> {
  // A failed server leaves a stale socket, so each attempt needs its own.
  const socket = path.join(runtimeRequest.folder, `llama${attempt}.sock`);
  const model = [
    '--model',
    runtimeRequest.files.gguf,
    '--ctx-size',
    `${runtimeRequest.contextLength}`,
    '--parallel',
    '1',
    '--jinja',
  ];
  // The user's LLAMA_* variables could select another template or model, or require an API key.
  const env = Object.fromEntries(Object.entries(runtimeRequest.env).filter(([name]) => !name.startsWith('LLAMA_')));
  // Several threads wait for each other at every layer, which takes very long on a busy machine.
  const command = [
    'llama-server',
    ...model,
    ...fullPrecisionFlags,
    '--threads',
    '1',
    '--host',
    socket,
    '--offline',
  ] as const;
  let isReasonLost = false;
  try {
    return await withExternalProcess(command, { ...runtimeRequest, env }, async (child) => {
      if (!(await becomesReady(child, socket))) {
        isReasonLost = child.exit?.code === 1 && !loadErrorOf(child);
        throw new Error('the server exited');
      }
      const outputs: RuntimeOutput[] = [];
      for (const question of runtimeRequest.questions) outputs.push(await generate(socket, question, runtimeRequest));
      return outputs;
    });
  } catch (thrown) {
    if (isReasonLost && attempt < attemptsMax) return queryServer(runtimeRequest, attempt + 1);
    throw thrown;
  }
}

async function becomesReady(child: Child, socket: string): Promise<boolean> {
  while (!(await call(socket, '/health').catch(() => null))) {
    if (child.exit) return false;
    await delay(pollMilliseconds);
  }
  return true;
}

/** Runs the steps of a chat completion separately, because only then does the server report the tokens. */
async function generate(
  socket: string,
  { prompt, tokensMax }: RuntimePrompt,
  runtimeRequest: RuntimeRequest,
): Promise<RuntimeOutput> {
  const { prompt: text } =
    typeof prompt === 'string'
      ? { prompt }
      : z.object({ prompt: z.string() }).parse(await call(socket, '/apply-template', { messages: prompt }));
  const tokenized = await call(socket, '/tokenize', { content: text, add_special: true, parse_special: true });
  const { tokens: question } = z.object({ tokens: z.array(z.int()) }).parse(tokenized);
  const steps: Step[] = [];
  const newTokensMax = Math.min(tokensMax, runtimeRequest.contextLength - question.length);
  while (steps.length < newTokensMax && !steps.at(-1)?.isEnd)
    steps.push(await nextToken(socket, [...question, ...steps.map(({ token }) => token)], runtimeRequest.listed));
  const [answer, likeliest] = [steps.map(({ token }) => token), steps.map((step) => step.likeliest)];
  return { text, question, answer, likeliest, isEnded: steps.at(-1)?.isEnd ?? false };
}

interface Step {
  readonly token: number;
  readonly likeliest: TopLogprobs;
  readonly isEnd: boolean;
}

const listedToken = z
  .object({ id: z.int(), logprob: z.number() })
  .transform(({ id, logprob }) => [id, logprob] as const);
const completion = z.object({
  tokens: z.tuple([z.int()]),
  stop_type: z.string(),
  completion_probabilities: z.tuple([z.object({ top_logprobs: z.tuple([listedToken], listedToken) })]),
});

async function nextToken(socket: string, prompt: readonly number[], listed: number): Promise<Step> {
  const greedy = { prompt, n_predict: 1, temperature: 0, repeat_penalty: 1, n_probs: listed, return_tokens: true };
  const { data: reply } = completion.safeParse(await call(socket, '/completion', greedy).catch(() => null));
  if (reply) {
    const [{ top_logprobs: likeliest }] = reply.completion_probabilities;
    return { token: reply.tokens[0], likeliest, isEnd: reply.stop_type === 'eos' };
  }
  // For a token that is a partial UTF-8 character, the server returns no probabilities or fails. When forced to
  // generate a letter instead, it still returns the model's top tokens.
  const forced = completion.parse(await call(socket, '/completion', { ...greedy, grammar: 'root ::= "a"' }));
  const [{ top_logprobs: likeliest }] = forced.completion_probabilities;
  return { token: likeliest[0][0], likeliest, isEnd: false };
}

function call(socketPath: string, route: string, body?: object): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const options = { socketPath, path: route, method: body ? 'POST' : 'GET', agent: false };
    const sent = request({ ...options, headers: { 'content-type': 'application/json' } }, (response) => {
      json(response).then((reply) => {
        if (response.statusCode === 200) return resolve(reply);
        reject(new Error(`${route}: ${JSON.stringify(reply)}`));
      }, reject);
    });
    sent.on('error', reject).end(body && JSON.stringify(body));
  });
}
