import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { csv, mediaFiles, range } from '../../testing/media-files.ts';
import { isUnlabeledName } from './unlabeled-names.ts';

const pathsIn = (folders: readonly string[], extension = 'jpg'): string[] =>
  folders.flatMap((folder) => range(12).map((i) => `${folder}/p${i}.${extension}`));
const paths = pathsIn(['cat', 'dog', 'unlabeled']);
const listed = {
  ...mediaFiles(paths),
  'all.csv': csv(
    'path,label',
    paths.map((file) => [file, file.split('/')[0]]),
  ),
};

test('names that mean "no label" are recognized in any notation', () => {
  const names = ['Unlabelled', '_unlabeled', 'unlabeled_videos', 'unsup', 'to-label', 'not labeled'];
  assert.deepEqual(
    [...names, 'labeled', 'unknown', 'unsupported'].filter((name) => isUnlabeledName(name)),
    names,
  );
});

for (const [what, task, files] of [
  ['class folders', 'videoClassification', mediaFiles(pathsIn(['cat', 'dog', 'unlabeled'], 'mp4'))],
  [
    'split folders',
    'textClassification',
    mediaFiles(pathsIn(['train/cat', 'train/dog', 'train/unsup', 'test/cat', 'test/dog'], 'txt')),
  ],
  ['a list of paths', 'imageClassification', { ...mediaFiles(paths), 'train.txt': paths.join('\n') }],
  ['a multi-label table', 'imageTagging', listed],
] as const) {
  test(`unlabeled samples in ${what} are reported, and form no class`, async (context) => {
    const { manifest, warnings } = await indexFiles(context, task, files);
    assert.deepEqual(manifest.classes, ['cat', 'dog']);
    assert.match(warnings.join(), /not used: 12 /);
  });
}

test('a model that has the class "unlabeled" is evaluated on it', async (context) => {
  const modelClasses = ['cat', 'dog', 'unlabeled'];
  const { column } = await listSamplesAt(await folderWith(context, mediaFiles(paths)), 'DATA', {
    of: imageModality,
    modelClasses,
  });
  assert.deepEqual(column.labels, modelClasses);
});

for (const name of ['unsorted', 'test']) {
  test(`a class folder named ${name} is rejected unless data.ignore lists it`, async (context) => {
    const files = mediaFiles(pathsIn(['cat', 'dog', name]));
    await assert.rejects(indexFiles(context, 'imageClassification', files), {
      code: 'DataInvalid',
      message: new RegExp(`"${name}"`),
    });
    const { manifest } = await indexFiles(context, 'imageClassification', files, { ignore: [name] });
    assert.deepEqual(manifest.classes, ['cat', 'dog']);
  });
}
