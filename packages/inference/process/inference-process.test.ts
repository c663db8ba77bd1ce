import assert from 'node:assert/strict';
import childProcess, { type ChildProcess } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { replace, type ScriptedProcess, scriptedModels } from '@thaw/cli/testing/scripted-processes.ts';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type TinyResult, writeTinyResult } from '../../../test/support/fixtures/tiny-result.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { describeEngine, withInference } from './inference-process.ts';
import type { InferenceModel, Notice } from './messages.ts';

const skip = await skipWithoutTensorflow();
const folder = await temporaryFolder({ after });
let result: TinyResult;

before(async () => {
  result = await writeTinyResult(folder, { images: { perClass: 10 } });
});

function aModel(changes: Partial<InferenceModel> = {}): InferenceModel {
  const { graph, job } = result.prepared;
  return {
    graph,
    weights: result.weights,
    task: job.task,
    preprocessing: job.model.preprocessing,
    temperature: 1,
    loss: plainCrossEntropy,
    engine: 'cpu',
    ...changes,
  };
}

const file = (): string => path.join(result.images, 'circle', '000.png');

it('the inference process answers prediction requests and exits when the caller is done', async () => {
  const before = await children();
  const started = async () => (await children()).filter((pid) => !before.includes(pid));
  const probabilities = await withInference(aModel(), {}, async ({ engineClass, predict }) => {
    assert.equal(engineClass.engine, 'cpu');
    const [first] = await predict([file()]);
    const moreThanABlock = await predict(Array.from({ length: 33 }, file));
    assert.deepEqual([moreThanABlock.length, moreThanABlock[0], moreThanABlock[32]], [33, first, first]);
    assert.equal((await started()).length, 1);
    return first?.kind === 'predicted' ? [...first.outputs] : [];
  });
  assert.deepEqual(await started(), []);
  assert.ok(Math.abs(probabilities.reduce((sum, p) => sum + p, 0) - 1) < 1e-6, `${probabilities}`);
});

const predictOn = (engine: EngineKind) => withInference(aModel({ engine }), {}, ({ predict }) => predict([file()]));
let onCpu: ReturnType<typeof predictOn> | undefined;

for (const engine of ['tensorflow', 'wasm'] as const) {
  it(`predictions on ${engine} match those of the JavaScript backend`, {
    skip: engine === 'tensorflow' && skip,
  }, async () => {
    onCpu ??= predictOn('cpu');
    const [[plain], [found]] = [await onCpu, await predictOn(engine)];
    assert.ok(plain?.kind === 'predicted' && found?.kind === 'predicted');
    for (const [i, p] of plain.outputs.entries()) assert.ok(Math.abs(p - (found.outputs[i] as number)) < 1e-5);
  });
}

describe('error handling for the inference process', () => {
  it('an error in the calling code is rethrown unchanged', async (context) => {
    scriptedModels(context);
    await assert.rejects(
      withInference(aModel(), {}, () => Promise.reject(new Error('mine'))),
      { message: 'mine' },
    );
  });

  it('an error inside the process reaches the caller with its error code', async () => {
    const gone = { ids: ['gone'], files: ['/no/such/gone.png'], labels: [0] };
    await assert.rejects(
      withInference(aModel(), {}, ({ evaluate }) => evaluate(gone, () => {})),
      { code: 'SourceNotFound', message: /gone\.png cannot be read/ },
    );
  });

  it('an unexpected exit is reported with the exit code and the last lines of output', async () => {
    const env = { NODE_OPTIONS: '--require /no/such/module.cjs' };
    await assert.rejects(
      withInference(aModel(), env, () => Promise.resolve()),
      { code: 'EngineUnavailable', message: /code 1: .+/ },
    );
  });
});

const endings: readonly (readonly [
  how: string,
  end: (child: ScriptedProcess) => unknown,
  code: string,
  message: RegExp,
])[] = [
  ['is killed', (child) => child.kill('SIGKILL'), 'OutOfMemory', /SIGKILL: .*memory.*; .*more memory$/],
  ['crashes', (child) => child.kill('SIGSEGV'), 'EngineUnavailable', /SIGSEGV$/],
  ['hits an illegal instruction', (child) => child.kill('SIGILL'), 'EngineUnavailable', /SIGILL \(.*instructions/],
  [
    'exits after printing many lines',
    (child) => child.end(3, { stderr: 'a\nb\nc\nd\n' }),
    'EngineUnavailable',
    /code 3: b \/ c \/ d$/,
  ],
  [
    'exits after printing a long line',
    (child) => child.end(3, { stderr: `forgotten ${'a'.repeat(4000)}` }),
    'EngineUnavailable',
    /code 3: aaa/,
  ],
  ['cannot be started', (child) => child.emit('error', new Error('EAGAIN')), 'EngineUnavailable', /start .*: EAGAIN$/],
];

for (const [how, end, code, message] of endings) {
  it(`pending requests are rejected if the inference process ${how}`, async (context) => {
    const children = scriptedModels(context, { prepare: () => new Promise(() => end(children[0] as ScriptedProcess)) });
    await assert.rejects(
      withInference(aModel(), {}, ({ prepare }) => prepare()),
      { code, message },
    );
  });
}

/** Processes that this one has started, as the kernel lists them. */
async function children(): Promise<string[]> {
  const text = await readFile(`/proc/self/task/${process.pid}/children`, 'utf8');
  return text.split(' ').filter((pid) => pid !== '');
}

it('the same warning from several inference processes is printed to stderr once', async (context) => {
  const processes = scriptedModels(context);
  const { mock } = context.mock.method(process.stderr, 'write', () => true);
  const warn = async () => processes.at(-1)?.emit('message', { kind: 'warning', text: 'the weights are copied' });
  await withInference(aModel(), {}, warn);
  await withInference(aModel(), {}, warn);
  assert.deepEqual(
    mock.calls.map(({ arguments: [text] }) => text),
    ['warning: the weights are copied\n'],
  );
});

it('concurrent inference requests each get the right reply, even if they finish out of order', async (context) => {
  scriptedModels(context, {
    async predict({ samples: [sample], isSoon }, tell) {
      if (!isSoon) await new Promise(setImmediate);
      tell({ kind: 'written', text: `${sample}` });
      return { predictions: [{ kind: 'unreadable', reason: `${sample}` }] };
    },
  });
  const told: (readonly [string, Notice])[] = [];
  const answers = await withInference(aModel(), {}, ({ predict }) =>
    Promise.all(['slow', 'soon'].map((one) => predict([one], one === 'soon', (notice) => told.push([one, notice])))),
  );
  assert.deepEqual(
    answers,
    ['slow', 'soon'].map((reason) => [{ kind: 'unreadable', reason }]),
  );
  assert.deepEqual(
    told,
    ['soon', 'slow'].map((text) => [text, { kind: 'written', text }]),
  );
});

it('aborting a finished generation request does not stop the next request', async (context) => {
  const children = scriptedModels(context, { generate: () => ({ written: {} as never }) });
  const request = { text: 'a', tokens: 3, seed: 1, temperature: 0, topP: 1 };
  const [late, early] = [new AbortController(), new AbortController()];
  const kinds = await withInference(aModel(), {}, async ({ generate }) => {
    const { mock } = context.mock.method(children[0] as unknown as ChildProcess, 'send');
    await generate(request, () => {}, late.signal);
    const writing = generate(request, () => {}, early.signal);
    for (const one of [late, early]) one.abort();
    await writing;
    return mock.calls.map(({ arguments: [message] }) => (message as { kind: string }).kind);
  });
  assert.deepEqual(kinds, ['request', 'request', 'stop']);
});

it('aborting while the model loads kills the inference process immediately', async (context) => {
  const ending = new AbortController();
  scriptedModels(context, { open: () => new Promise(() => ending.abort()) });
  await assert.rejects(
    withInference(aModel(), {}, async () => {}, ending.signal),
    /SIGKILL/,
  );
});

it('the inference process inherits GLIBC_TUNABLES but not HF_TOKEN from the environment', async (context) => {
  scriptedModels(context);
  const fork = context.mock.fn(childProcess.fork);
  replace(context, childProcess, 'fork', fork);
  for (const env of [{ HF_TOKEN: 'secret', LANG: 'C' }, { GLIBC_TUNABLES: 'own' }]) await describeEngine('cpu', env);
  assert.deepEqual(
    fork.mock.calls.map(({ arguments: [, options] }) => (options as { env?: object }).env),
    [{ GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1', LANG: 'C' }, { GLIBC_TUNABLES: 'own' }].map((env) => ({
      ...env,
      THAW_ACTIVITY_DESCRIPTOR: '4',
    })),
  );
});
