import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { type ModelScript, scriptedModels } from '@thaw/cli/testing/scripted-processes.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyEncoder } from '../../../test/support/fixtures/tiny-pairs.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { withInferenceContext } from '../inference-context.ts';
import { embedSamples } from './embed-samples.ts';
import { openEmbeddingSet } from './embedding-files.ts';

const golden = goldenFile(import.meta.url);

it('thaw embed records the model and its settings in the metadata of the embeddings', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyEncoder(cwd, 'bert');
  await writeFiles(cwd, { 'a.txt': 'One.', 'b.txt': 'Two.' });
  const kept = { kind: 'embedded', vector: new Float32Array(8), isKept: true } as const;
  scriptedModels(context, { embed: ({ samples }) => ({ embedded: samples.map(() => kept) }) });
  const set = ['model.input.tokens=8'];
  const embed = async (out: string, ...names: string[]) => {
    const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
    await withInferenceContext(world, (work) => embedSamples(work, 'bert', names, { out, set, engine: 'cpu' }));
    const { digest: _digest, ...about } = (await openEmbeddingSet(cwd, out)).about;
    return { about, said: (world.stdoutText() + world.stderrText()).split('\n').slice(0, -1) };
  };
  const about = { version: 1, model: 'bert', set, samples: 'text', width: 8 };
  const one = await embed('one.npy', 'a.txt', 'a typed text');
  assert.deepEqual(one.about, { ...about, folder: '.' });
  golden('NumPy output with an unreadable sample', one.said);
  const two = await embed('my sets/two.parquet', 'a.txt', 'b.txt');
  assert.deepEqual(two.about, { ...about, folder: '..' });
  golden('Parquet output', two.said);
});

/** Embeds two texts on a terminal, with a model that answers as `embed` does. Returns the files in the set's folder. */
async function embeddedBy(context: TestContext, embed: NonNullable<ModelScript['embed']>) {
  const cwd = await temporaryFolder(context);
  await writeTinyEncoder(cwd, 'bert');
  await writeFiles(cwd, { 'a.txt': 'One.', 'b.txt': 'Two.' });
  scriptedModels(context, { embed });
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  Object.assign(world.stderr, { isTTY: true });
  const options = { out: 'sets/a.npy', set: [], engine: 'cpu' } as const;
  await withInferenceContext(world, (work) => embedSamples(work, 'bert', ['a.txt', 'b.txt'], options)).catch(
    () => undefined,
  );
  return { files: readdirSync(path.join(cwd, 'sets')), shown: world.stderrText() };
}

it('thaw embed leaves no file behind after a model failure or Ctrl-C', async (context) => {
  const failing = await embeddedBy(context, () => Promise.reject(new Error('no memory')));
  const stopped = await embeddedBy(context, () => new Promise(() => process.emit('SIGINT', 'SIGINT')));
  assert.deepEqual([failing.files, stopped.files], [[], []]);
});

it('thaw embed clears its progress line before reporting an unreadable sample', async (context) => {
  let now = 0;
  context.mock.method(systemClock, 'monotonic', () => now);
  const { shown } = await embeddedBy(context, () => {
    now += 1000;
    const read = { kind: 'embedded', vector: new Float32Array(8), isKept: false } as const;
    return { embedded: [read, { kind: 'unreadable', reason: 'is torn' }] };
  });
  assert.deepEqual(shown.replaceAll('\x1b[K', '').split('\r').slice(1, 4), [
    'embedded 0 of 2',
    'b.txt is torn\n',
    'embedded 2 of 2, 0:00 left',
  ]);
});
