import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { readManifest, writeManifest } from '@thaw/common/data/manifest-file.ts';
import { searchSamples } from '@thaw/common/data/search-samples.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { indexDataset } from '../index-dataset.ts';

const names = Array.from({ length: 80 }, (_, i) => `${i}.mp4`);

/** Indexes clips of two alternating classes, with and without a head search. */
async function manifests(context: TestContext, scenes: number) {
  const rows = names.map((name, i) => `${name},${'ab'[i % 2]},scene${i % scenes}`);
  const files = {
    ...Object.fromEntries(names.map((name) => [name, name])),
    'a.csv': ['path,label,group', ...rows].join('\n'),
  };
  const folder = await folderWith(context, files);
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 } as const;
  const spec = { source: 'file:a.csv', split, of: modalityOf('videoClassification') };
  const options = { baseDirectory: folder, cacheDirectory: `${folder}/.cache` };
  const { manifest: plain } = await indexDataset(spec, options);
  const { manifest: searched } = await indexDataset({ ...spec, hasHeadSearch: true }, options);
  return { plain, searched };
}

it('a head search keeps a scene with several classes in one fold', async (context) => {
  const { plain, searched } = await manifests(context, 19);
  const samples = searchSamples(readManifest(writeManifest(searched))).map(({ set, index, fold }) => ({
    fold,
    scene: names.indexOf(searched.sets[set].ids.at(index) as string) % 19,
  }));
  const distinct = (key: (sample: (typeof samples)[number]) => unknown) => new Set(samples.map(key)).size;
  assert.equal(
    distinct(({ scene, fold }) => `${scene} ${fold}`),
    distinct(({ scene }) => scene),
  );
  assert.equal(
    distinct(({ fold }) => fold),
    4,
  );
  assert.notEqual(searched.digest, plain.digest);
});

it('a head search does not change the manifest if each scene has one class', async (context) => {
  const { plain, searched } = await manifests(context, 20);
  assert.deepEqual(writeManifest(searched), writeManifest(plain));
});
