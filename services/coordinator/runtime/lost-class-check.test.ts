import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultBadSampleLimit } from '@thaw/common/data/bad-sample-limit.ts';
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
