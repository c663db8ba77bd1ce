import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultBadSampleLimit } from '@thaw/common/data/bad-sample-limit.ts';
import { chunkVideos } from '@thaw/datasets/chunking/chunk-videos.ts';
import { indexFiles } from '@thaw/datasets/testing/index-files.ts';
import { csv, mediaFiles, range } from '@thaw/datasets/testing/media-files.ts';
import { lostClassCheck } from './lost-class-check.ts';

const rows = range(30).map((i) => [
  `${i}.jpg`,
  i < 4 ? 'fox' : 'cat',
  i < 26 ? 'train' : i < 28 ? 'validation' : 'test',
]);
const files = { ...mediaFiles(range(30).map((i) => `${i}.jpg`)), 'all.csv': csv('path,label,split', rows) };

for (const [task, kind] of [
  ['imageClassification', 'classes'],
  ['imageTagging', 'tags'],
] as const) {
  test(`a job for ${task} fails once most training samples of a class are unreadable`, async (context) => {
    const { manifest } = await indexFiles(context, task, files);
    const foxes = [...manifest.sets.train.ids].filter((id) => /(^|:)[0-3]\.jpg$/.test(id));
    const bad = foxes.slice(0, 3).map((id) => ({ split: 'train', id, reason: 'torn' }));
    const check = lostClassCheck(manifest, kind, defaultBadSampleLimit);
    assert.equal(check(bad.slice(1)), null);
    assert.match(check(bad) ?? '', /^3 of 4 .*"fox".*0\.jpg: torn.*maxBadSamples=0\.75/);
    assert.equal(check(bad.map((one) => ({ ...one, recoveredAtStep: 7 }))), null);
    assert.equal(lostClassCheck(manifest, kind, { maxBadSamples: 0.75 })(bad), null);
  });
}

test('an entity type fails the job once most of its texts are invalid', async (context) => {
  const texts = (broken: number) =>
    range(100).map((i) => {
      const entity = i < 4 ? [0, i < broken ? 99 : 3, 'LOC'] : [0, 3, 'PER'];
      return JSON.stringify({ text: `Ada ${i}`, entities: [entity], split: i < 90 ? 'train' : 'test' });
    });
  const index = (broken: number) =>
    indexFiles(context, 'tokenClassification', { 'all.jsonl': texts(broken).join('\n') });
  await index(2);
  for (const broken of [3, 4])
    await assert.rejects(index(broken), { code: 'DataInvalid', message: /[34] of 4 .*"LOC"/i });
});

test('an action class fails the job once most of its videos are missing, do not fit or are unreadable', async (context) => {
  const index = ({ missing = 0, late = 0 }) => {
    const rows = range(100).map((i) => [
      `${i}.mp4`,
      1,
      i < late ? 99 : 2,
      i < 4 ? 'dig' : 'run',
      30,
      i < 90 ? 'train' : i < 95 ? 'val' : 'test',
    ]);
    const videos = mediaFiles(
      range(100)
        .slice(missing)
        .map((i) => `${i}.mp4`),
    );
    return indexFiles(context, 'actionDetection', {
      ...videos,
      'all.csv': csv('path,start,end,label,video_duration,split', rows),
    });
  };
  await assert.rejects(index({ missing: 3 }), { code: 'SourceNotFound', message: /3 of 4 .*"dig"/ });
  await assert.rejects(index({ late: 3 }), { code: 'DataInvalid', message: /3 of 4 .*"dig"/ });
  const manifest = chunkVideos((await index({})).manifest, { seconds: 1, count: 8, settings: {} });
  const check = lostClassCheck(manifest, 'moments', defaultBadSampleLimit);
  const bad = range(3).map((i) => ({ split: 'train', id: `${i}.mp4 from 00:00:00`, reason: 'torn' }));
  assert.equal(check(bad.slice(1)), null);
  assert.match(check(bad) ?? '', /^3 of 4 .*"dig"/);
});
