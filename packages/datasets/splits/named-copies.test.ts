import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SampleList } from '../sample-list.ts';
import { indexFiles } from '../testing/index-files.ts';
import { namedCopies } from './named-copies.ts';
import { withGroups } from './split-duplicates.ts';

const hash = (digit: string): string => digit.repeat(32);

for (const [names, families] of [
  ['a/take3.mp4 a/take3_bright.mp4 a/take3_flip_aug1.mp4 a/aug_take3.mp4 a/take30.mp4', [4]],
  ['a/beach.mp4 a/beach.avi a/beach_720p.mp4', [3]],
  ['a/take3_aug1.mp4 a/take3_aug2.mp4', [2]],
  [`train/a/7_jpg.rf.${hash('a')}.jpg test/a/7_jpg.rf.${hash('b')}.jpg`, [2]],
  ['train/a/take3.mp4 test/a/take3_flip.mp4', [2]],
  ['a/1.png a/1_v2.png a/2.png a/2_v2.png a/3.png a/3_v3.png', [2, 2, 2]],
  ['a/1.png a/1_v2.png', []],
  ['a/take3.mp4 b/take3_flip.mp4', []],
  ['train/a/1.png test/a/1.png', []],
  ['train/a/1.png train/a/1_flip.png test/a/1.png', [2]],
  ['a/cat_crop1.png a/cat_crop2.png', []],
  ['a/a.png a/a_1.png b/b.png b/b_1.png c/c.png c/c_1.png', []],
] as const) {
  test(`the files ${names} have families of copies with the sizes [${families}]`, () => {
    const samples = names.split(' ').map((id) => ({ id, file: `/${id}`, label: id.split('/').at(-2) as string }));
    const leaders = [...(withGroups(undefined, namedCopies(new SampleList('/', samples)))?.values() ?? [])];
    const sizes = Array.from(new Set(leaders), (leader) => leaders.filter((one) => one === leader).length);
    assert.deepEqual(sizes, families);
  });
}

test('copies stay in the split of their original, unless the job disables grouping', async (context) => {
  const names = Array.from(
    { length: 120 },
    (_, i) => `class${i % 2}/take${i % 40}${['', '_dark', '_aug1'][i % 3]}.png`,
  );
  const files = Object.fromEntries(names.map((name) => [name, name]));
  const takesPerSplit = async (split: object) => {
    const { manifest } = await indexFiles(context, 'imageClassification', files, { split });
    return Object.values(manifest.sets).map(
      ({ ids }) => new Set(Array.from(ids, (id) => /take\d+/.exec(id)?.[0])).size,
    );
  };
  assert.deepEqual(await takesPerSplit({}), [32, 4, 4]);
  assert.notDeepEqual(await takesPerSplit({ group: 'path' }), [32, 4, 4]);
});
