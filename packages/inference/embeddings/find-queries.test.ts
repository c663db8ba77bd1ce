import assert from 'node:assert/strict';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { engineClass, scriptedModels } from '@thaw/cli/testing/scripted-processes.ts';
import { writeClipModel } from '../../../test/support/fixtures/clip-models.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyEncoder } from '../../../test/support/fixtures/tiny-pairs.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { withInferenceContext } from '../inference-context.ts';
import { openEmbedder } from './embedder.ts';
import { openEmbeddingSet } from './embedding-files.ts';
import type { EmbeddingMetadata, Entry } from './embedding-set.ts';
import { findQueries } from './find-queries.ts';
import { writeEmbeddings } from './testing/stored-embeddings.ts';

const golden = goldenFile(import.meta.url);

/** A folder with a set whose embeddings are the numbers of their rows. `find` gives each query's id and embedding. */
async function aSet(context: TestContext, entries: readonly Entry[], file = 'a.npy') {
  const cwd = await temporaryFolder(context);
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  await writeEmbeddings(
    path.join(cwd, file),
    entries.map((entry, row) => [entry, Float32Array.of(row)]),
  );
  const opened = await openEmbeddingSet(cwd, file);
  const find = async (
    names: readonly string[],
    about: Partial<EmbeddingMetadata> = {},
    options: { model?: string } = {},
  ) => {
    const set = { ...opened, about: { ...opened.about, ...about }, name: file, folder: cwd };
    const found: unknown[] = [];
    await withInferenceContext(world, async (work) => {
      const queries = await findQueries(work, set, names, { engine: 'cpu', ...options });
      found.push(...queries.map(({ entry, vector }) => [entry.id, vector[0]]));
    });
    return found;
  };
  return { cwd, world, find };
}

it('a nearest-neighbor query that is already in the embeddings file is not embedded again', async (context) => {
  const { cwd, world, find } = await aSet(context, [
    { id: 'a', text: 'One.' },
    { id: 'b', text: 'Two.' },
    { id: 'c.txt' },
  ]);
  await writeTinyEncoder(cwd, 'bert');
  await writeFiles(cwd, { 'c.txt': 'Three.', 'list.jsonl': '{"id":"b","text":"Two."}\n{"id":"a","text":"Other."}\n' });
  const { digest } = await openEmbedder(world, 'bert', { folder: cwd, set: [], areClips: async () => false });
  const computed = { kind: 'embedded', vector: Float32Array.of(-1), isKept: false } as const;
  scriptedModels(context, {
    openVectors({ model }) {
      assert.deepEqual([model.engine, model.cacheDirectory], ['cpu', null], 'few queries are computed alone');
      return { engineClass };
    },
    embed: ({ samples }) => ({ embedded: samples.map(() => computed) }),
  });
  const typed = ['word', 'see a.txt', 'a.tar'];
  assert.deepEqual(await find(['./c.txt', 'list.jsonl', ...typed], { model: 'bert', digest }), [
    ['c.txt', 2],
    ['b', 1],
    ...['a', ...typed].map((id) => [id, -1]),
  ]);
  assert.equal(world.stderrText(), '');
});

it('thaw nearest refuses to embed a query with a different model than the stored embeddings used', async (context) => {
  const { cwd, find } = await aSet(context, [{ id: 'a', text: 'One.' }]);
  await writeTinyEncoder(cwd, 'bert');
  await assert.rejects(find(['word'], { model: 'bert' }), {
    code: 'ModelInvalid',
    message: /^a\.npy: bert has changed/,
  });
  await assert.rejects(find(['word'], {}, { model: 'bert' }), {
    code: 'ModelInvalid',
    message: /^--model: bert differs from out, .* a\.npy;/,
  });
  await assert.rejects(find(['word'], { model: 'bert', set: ['train.seed=2'] }), { code: 'JobInvalid' });
});

it('thaw nearest embeds queries with center sampling if the stored embeddings used it', async (context) => {
  const { cwd, world, find } = await aSet(context, [{ id: 'a' }]);
  await writeClipModel(path.join(cwd, 'clips'), 'X-CLIP');
  await writeFiles(cwd, { 'query.mp4': 'a video' });
  const options = { folder: cwd, set: ['model.input.sampling=center'], areClips: async () => true };
  const { digest } = await openEmbedder(world, 'clips', options);
  const computed = { kind: 'embedded', vector: Float32Array.of(-1), isKept: false } as const;
  scriptedModels(context, {
    openVectors: () => ({ engineClass }),
    embed: ({ samples }) => ({ embedded: samples.map(() => computed) }),
  });
  for (const set of [['defaults=3'], []])
    assert.deepEqual(await find(['query.mp4'], { model: 'clips', samples: 'clip', set, digest }), [['query.mp4', -1]]);
});

for (const [samples, name] of [
  ['text', 'NOTES.TXT'],
  ['picture', 'gone.png'],
  ['picture', 'photos/gone'],
  ['picture', 'photos/dgo.png'],
  ['picture', 'photos/old/cta.png'],
  ['clip', 'jumping'],
] as const) {
  it(`thaw nearest on ${samples} embeddings reports that the query ${name} is not an existing file`, async (context) => {
    const { cwd, world, find } = await aSet(context, [{ id: 'a' }]);
    await writeFiles(cwd, { 'photos/dog.png': '', 'photos/old/cat.png': '' });
    assert.deepEqual(await find([name], { samples }), []);
    golden(name, world.stderrText());
  });
}

it('thaw nearest finds stored embeddings by sample ID across several Parquet row groups', async (context) => {
  const { find } = await aSet(context, [{ id: 'a', text: 'a'.repeat(2 ** 19) }, { id: 'b' }, { id: 'c' }], 'a.parquet');
  assert.deepEqual(await find(['c', 'a', 'b']), [
    ['c', 2],
    ['a', 0],
    ['b', 1],
  ]);
});

it('thaw nearest reuses stored embeddings for query images that are inside tar archives', async (context) => {
  const entries = [1, 0].map((part) => ({ id: `of ${part}`, file: `part-${part}.tar`, offset: 512, bytes: 1 }));
  const { cwd, find } = await aSet(context, [...entries, { id: 'later', file: 'part-0.tar', offset: 1536, bytes: 1 }]);
  await writeFiles(cwd, { 'part-0.tar': tarFile({ 'a.png': 'a' }), 'part-1.tar': tarFile({ 'b.png': 'b' }) });
  assert.deepEqual(await find(['part-{0..1}.tar'], { samples: 'picture' }), [
    ['of 0', 1],
    ['of 1', 0],
  ]);
});
