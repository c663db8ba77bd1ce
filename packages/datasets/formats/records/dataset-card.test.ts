import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { stringify } from 'yaml';
import { tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { recordFiles } from '../../testing/record-files.ts';
import { DataPath } from '../data-path.ts';
import { findData } from '../formats.ts';
import { findDatasetCard, withClassNames } from './dataset-card.ts';

const classLabel = (...names: string[]) => ({ class_label: { names: { ...names } } });
const cardOf = (info: object, more = {}) => `---\n${stringify({ dataset_info: info, ...more })}---\n# Crates\n`;
const card = cardOf({ features: [{ name: 'label', dtype: classLabel('wet', 'whole', 'late') }] });
const rows = <Row>(of: (i: number) => Row): Row[] => Array.from({ length: 30 }, (_, i) => of(i));
const texts = rows((i) => ({ text: `Crate number ${i}`, label: i % 3 }));

for (const [extension, write] of Object.entries(recordFiles)) {
  const file = `data/train.${extension}`;

  test(`a Hugging Face dataset card supplies the class names for integer labels in a ${extension} file`, async (context) => {
    const { manifest } = await indexFiles(context, 'textClassification', { [file]: write(texts), 'README.md': card });
    assert.deepEqual(manifest.classes, ['late', 'wet', 'whole']);

    const tagged = rows((i) => ({ text: `Crate number ${i}`, labels: i % 2 ? [0, 1] : [1] }));
    const tagCard = cardOf({ features: [{ name: 'labels', sequence: classLabel('wet', 'late') }] });
    const tags = await indexFiles(context, 'textTagging', { [file]: write(tagged), 'README.md': tagCard });
    assert.deepEqual(tags.manifest.classes, ['late', 'wet']);

    const words = rows((i) => ({ tokens: ['Ann', 'Lee', `${i}`], ner_tags: [1, 2, 0] }));
    const wordCard = cardOf({ features: [{ name: 'ner_tags', list: classLabel('O', 'B-PER', 'I-PER') }] });
    const ner = await indexFiles(context, 'tokenClassification', { [file]: write(words), 'README.md': wordCard });
    assert.deepEqual(ner.manifest.classes, ['PER']);
  });

  test(`a regression job reads the labels of a ${extension} file as numbers, ignoring the card's class names`, async (context) => {
    const { manifest } = await indexFiles(context, 'textRegression', { [file]: write(texts), 'README.md': card });
    assert.deepEqual(new Set(manifest.sets.train.labels), new Set([0, 1, 2]));
  });
}

test('a Hugging Face dataset card supplies the class names for integer labels in tar shards', async (context) => {
  const members = rows((i) => [[`${i}.png`, `image ${i}`], [`${i}.cls`, `${i % 3}`]]).flat(); // biome-ignore format: pairs
  const files = { 'all-0.tar': tarFile(Object.fromEntries(members)), 'README.md': card };
  assert.deepEqual((await indexFiles(context, 'imageClassification', files)).manifest.classes, [
    'late',
    'wet',
    'whole',
  ]);
});

test('uploading a Hugging Face dataset includes its dataset card, README.md', async (context) => {
  const root = await folderWith(context, { 'data/train.csv': recordFiles.csv(texts), 'README.md': card });
  const found = await findData(await DataPath.at(path.join(root, 'data/train.csv'), 'source'), { of: textModality });
  assert.ok([...(await found.files())].includes(path.join(root, 'README.md')));
});

test('each configuration in a dataset card applies its own class names to its files', async (context) => {
  const root = await temporaryFolder(context);
  const shared = { name: 'mood', dtype: classLabel('no', 'yes') };
  const config = (name: string) => ({
    config_name: name,
    features: [shared, { name: 'label', dtype: classLabel(name) }],
  });
  const configs = [{ config_name: 'default', data_files: [{ split: 'train', path: 'data/train-*' }] }];
  await writeFiles(root, { 'README.md': cardOf(['irony', 'default'].map(config), { configs }) });
  const named = async (file: string) =>
    withClassNames({ label: 0, mood: '1' }, (await findDatasetCard(path.join(root, file)))?.columns);
  assert.deepEqual(await named('irony/train.csv'), { label: 'irony', mood: 'yes' });
  assert.deepEqual(await named('data/train-0.csv'), { label: 'default', mood: 'yes' });
  assert.deepEqual(await named('train.csv'), { label: 0, mood: 'yes' });
});

test('a Hugging Face dataset card supplies the class names of a nested field such as objects.category', async (context) => {
  const root = await temporaryFolder(context);
  const fields = [
    { name: 'id', dtype: 'int64' },
    { name: 'category', dtype: classLabel('cap', 'glove') },
  ];
  await writeFiles(root, { 'README.md': cardOf({ features: [{ name: 'objects', sequence: fields }] }) });
  const named = withClassNames(
    { objects: { id: [0], category: [1, -1, 2, 'cap'] } },
    (await findDatasetCard(root))?.columns,
  );
  assert.deepEqual(named, { objects: { id: [0], category: ['glove', -1, 2, 'cap'] } });
});

test('a README.md is ignored if it has no Hugging Face metadata with usable class names', async (context) => {
  const root = await temporaryFolder(context);
  const numeric = cardOf({ features: [{ name: 'label', dtype: classLabel('1', '2') }] });
  for (const text of ['# Crates', '---\ndataset_info: [\n---\n', '---\ndataset_info: *none\n---\n', numeric]) {
    await writeFiles(root, { 'README.md': text });
    assert.equal(await findDatasetCard(root), null);
  }
});
