import assert from 'node:assert/strict';
import { test } from 'node:test';
import { splitNamed } from '../shared/split-names.ts';
import { findSplitFolders, rejectSplitFolders, siblingSplits, splitNameWarnings } from './split-folders.ts';

test('folders such as train/ and seg_test/ are recognized as splits, but test_tube/ is not', () => {
  const among = (...ids: readonly string[]) => {
    const folders = [...new Set(ids.map((id) => id.split('/')[0] as string))];
    const sets = findSplitFolders(folders, {
      length: ids.length,
      at: (i: number) => ids[i],
      [Symbol.iterator]: () => ids.values(),
    });
    return sets && Object.fromEntries(sets);
  };
  assert.deepEqual(among('train/a/1', 'test/a/1'), { train: 'train', test: 'test' });
  assert.deepEqual(among('seg_train/seg/a/1', 'seg_train/seg/b/1', 'seg_test/seg/a/1', 'seg_test/seg/b/1'), {
    train: 'seg_train/seg',
    test: 'seg_test/seg',
  });
  assert.equal(among('test/1', 'rest/1'), null);
  assert.equal(among('test_tube/1', 'train_station/1'), null);
  for (const [ids, train] of [
    ['my_train/a/1 my_train/b/1 my_test/a/1 my_test/c/1', 'my_train'],
    ['my_train/a/1 my_train/b/1 my_test/c/1 my_test/d/1', undefined],
    ['my_train/a/1 my_train/b/1 my_test/a/1', undefined],
    ['my_train/1.png my_train/2.png my_test/1.png my_test/2.png', undefined],
    ['train/1 test_tube/1', undefined],
    ['train/1 training/1 test/1 cat/1', 'train'],
    ['train/a/x/1 train/a/2 test/1', 'train'],
    ['train/a/x/1 old/train/b/1 test/1', 'train/a'],
  ] as const)
    assert.equal(among(...ids.split(' '))?.train, train, ids);
  assert.deepEqual(
    ['Train', 'VAL', 'valid', 'testing', 'dev', 'trains'].map((name) => splitNamed(name)),
    ['train', 'validation', 'validation', 'test', 'validation', undefined],
  );
});

test('the error for split folders in a source that must be a single split shows the settings to use', () => {
  const refuse =
    (...folders: readonly string[]) =>
    () =>
      rejectSplitFolders(
        folders,
        folders.map((folder) => `${folder}/cat/1.png`),
        { root: '/d', field: 'spec.data.source' },
      );
  assert.throws(
    refuse('test', 'train', 'val'),
    /expected spec\.data\.split: \{folders: \{train: "file:\/d\/train", validation: "file:\/d\/val", test: "file:\/d\/test"\}\}$/,
  );
  assert.throws(refuse('test', 'train'), /source .*"file:\/d\/train";/);
  assert.throws(refuse('test', 'val'), /such as "file:\/d\/test";/);
});

test('a test_images folder is read as the test set if all its subfolders are known classes', () => {
  const beside = (...ids: readonly string[]) =>
    [...siblingSplits(['cat', 'test_images', 'val'], ['val/cat/1', ...ids])].join(' ');
  assert.equal(beside('test_images/cat/1'), 'test_images,test val,validation');
  for (const id of ['test_images/bird/1', 'test_images/val/1', 'test_images/cat'])
    assert.equal(beside(id), 'val,validation');
});

test('a class folder named like a validation or test split causes a warning', () => {
  const sets = ['testset', 'test-data', 'val image', 'val_imgs', 'TestPictures', 'validation_photos'];
  const warned = [...sets, 'train', 'test_tube'].filter((name) => splitNameWarnings([name]).length > 0);
  assert.deepEqual(warned, sets);
});
