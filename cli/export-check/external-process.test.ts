import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { it } from 'node:test';
import { scriptedPrograms } from '../testing/scripted-processes.ts';
import { withExternalProcess } from './external-process.ts';

const asking = { env: { LANG: 'C', HF_TOKEN: 'mine' }, signal: new AbortController().signal };

it('an external inference runtime is started without secret environment variables', async (context) => {
  const started = scriptedPrograms(context, () => undefined);
  context.mock.method(globalThis, 'setTimeout', (done: () => void) => setImmediate(done));
  const working = withExternalProcess(['server'], asking, () => Promise.reject(new Error('it said no JSON')));
  await assert.rejects(working, { code: 'ExportDiffers', message: 'server: it said no JSON' });
  assert.deepEqual([started[0]?.env, started[0]?.child.signal], [{ LANG: 'C' }, 'SIGKILL']);
});

it('the export check stops waiting for an external inference runtime after one hour', async (context) => {
  scriptedPrograms(context, () => undefined);
  context.mock.method(globalThis, 'setTimeout', (done: () => void) => setImmediate(done));
  const late = new AbortController();
  const timeout = context.mock.method(AbortSignal, 'timeout', () => late.signal);
  const working = withExternalProcess(['server'], asking, ({ exited }) => exited.then(() => assert.fail('no answer')));
  late.abort();
  await assert.rejects(working, { code: 'ExportDiffers', message: /^server .*an hour$/ });
  assert.deepEqual(timeout.mock.calls[0]?.arguments, [3_600_000]);
});

it('Ctrl-C during an export check is reported as a cancellation, not as a crash of the runtime', async (context) => {
  const started = scriptedPrograms(context, () => undefined);
  context.mock.method(globalThis, 'setTimeout', (done: () => void) => setImmediate(done));
  const stopping = new AbortController();
  const work = () =>
    withExternalProcess(['server'], { ...asking, signal: stopping.signal }, async ({ exited }) => {
      stopping.abort(new Error('enough'));
      await exited;
      throw new Error('no answer');
    });
  await assert.rejects(work(), { message: 'enough' });
  await assert.rejects(work(), { message: 'enough' });
  assert.deepEqual([started.length, getEventListeners(stopping.signal, 'abort')], [1, []]);
});
