import assert from 'node:assert/strict';
import { cp, rename, symlink, utimes } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { anySample } from '@thaw/tasks/tasks.ts';
import { tarFile } from '../../test/support/fixtures/tar-file.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { findSamples, type IndexedDataset, indexDataset, readLabels } from './index-dataset.ts';
import type { DataSpec } from './list-samples.ts';
import { assertMessages } from './testing/assert-messages.ts';

const byHash = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;

function indexed(baseDirectory: string, spec: Partial<DataSpec> = {}): Promise<IndexedDataset> {
  const whole = { source: 'file:set', split: byHash, of: anySample, ...spec };
  return indexDataset(whole, { baseDirectory, cacheDirectory: path.join(baseDirectory, 'cache') });
}

/** Ten files a class whose bytes are their names. */
function classFolders(root: string, classes: readonly string[], perClass = 10): Record<string, string> {
  return Object.fromEntries(
    classes.flatMap((label) =>
      Array.from({ length: perClass }, (_, i) => [`${root}/${label}/${i}.png`, `${root} ${label} ${i}`]),
    ),
  );
}

const countsOf = ({ sets }: DataManifest): number[] => splitNames.map((name) => sets[name].ids.length);
const idsOf = ({ sets }: DataManifest): string[] => splitNames.flatMap((name) => [...sets[name].ids]);

test('class folders are indexed in sorted order and split with stratification', async (context) => {
  const folder = await folderWith(context, classFolders('set', ['b', 'a']));
  const { manifest, root, format } = await indexed(folder);
  assert.deepEqual([root, format], [path.join(folder, 'set'), 'imageFolder']);
  assert.deepEqual(manifest.classes, ['a', 'b']);
  assert.deepEqual(countsOf(manifest), [12, 4, 4]);
  for (const name of splitNames) {
    const { paths, labels, byteLengths } = manifest.sets[name];
    const ids = [...manifest.sets[name].ids];
    assert.deepEqual([...ids].sort(), ids);
    assert.deepEqual([...paths], ids);
    assert.deepEqual(
      [...labels],
      ids.map((id) => manifest.classes.indexOf(id.slice(0, 1))),
    );
    assert.deepEqual(
      [...byteLengths],
      ids.map(() => 7),
    );
  }
});

test("the dataset digest depends on file contents, names and labels, but not on the dataset's location", async (context) => {
  const folder = await folderWith(context, classFolders('set', ['a', 'b']));
  const { manifest } = await indexed(folder);
  await cp(path.join(folder, 'set'), path.join(folder, 'moved', 'elsewhere'), { recursive: true });
  assert.deepEqual((await indexed(folder, { source: 'file:moved/elsewhere' })).manifest, manifest);
  const digestAfter = async (change: () => Promise<unknown>): Promise<string> => {
    await change();
    return (await indexed(folder)).manifest.digest;
  };
  const seen = [
    manifest.digest,
    await digestAfter(() => writeFiles(folder, { 'set/a/3.png': 'set a 4' })),
    await digestAfter(() => rename(path.join(folder, 'set/a/3.png'), path.join(folder, 'set/a/33.png'))),
    await digestAfter(() => rename(path.join(folder, 'set/a/33.png'), path.join(folder, 'set/b/33.png'))),
    (await indexed(folder, { split: { ...byHash, train: 0.4, test: 0.4 } })).manifest.digest,
  ];
  assert.equal(new Set(seen).size, seen.length);
});

test('a data.format that does not match the source is rejected', async (context) => {
  const folder = await folderWith(context, classFolders('set', ['a', 'b']));
  for (const [spec, message] of [
    [
      { format: 'csv' },
      /^spec\.data\.format: found csv\/jsonl for .*set, which is a folder; expected imageFolder, or /,
    ],
    [
      { format: 'imageFolder', source: 'file:set/a/0.png' },
      /: found imageFolder for .*, which is a file; expected csv, or /,
    ],
  ] as const) {
    await assert.rejects(indexed(folder, spec), { code: 'DataInvalid', message });
  }
});

test('files of a dataset too large to hash are identified by name, size and modification time', async (context) => {
  const folder = await folderWith(context, classFolders('set', ['a', 'b']));
  const directories = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  const spec = { source: 'file:set', split: byHash, of: anySample };
  const unread = () => indexDataset(spec, { ...directories, readBytesMax: 139 });
  const { manifest, warnings } = await unread();
  assert.match(warnings.join(), /^20 files \(140 B\) .*duplicates/);
  assert.deepEqual([manifest.sets.train.contents, manifest.sets.train.stamps?.length], [undefined, 12]);
  // A dataset exactly at the limit is hashed.
  const read = await indexDataset(spec, { ...directories, readBytesMax: 140 });
  assert.deepEqual([read.manifest.stampsDigest, read.warnings], [undefined, []]);
  const later = new Date(Date.now() + 60_000);
  await utimes(path.join(folder, 'set/a/3.png'), later, later);
  const touched = (await unread()).manifest;
  // A copy at any path is the same job, but features cached for other bytes are not reused.
  assert.equal(touched.digest, manifest.digest);
  assert.notEqual(touched.stampsDigest, manifest.stampsDigest);
  await writeFiles(folder, { 'set/a/3.png': 'longer' });
  assert.notEqual((await unread()).manifest.digest, manifest.digest);
});

test('with a separate folder for each split, sample IDs start with the split name', async (context) => {
  const files = {
    ...classFolders('train', ['a', 'b']),
    ...classFolders('val', ['a'], 2),
    ...classFolders('test', ['b'], 3),
  };
  const folder = await folderWith(context, files);
  const split = { kind: 'explicit', train: 'file:train', validation: 'file:val', test: 'file:test' } as const;
  const { manifest } = await indexed(folder, { source: 'file:.', split });
  assert.deepEqual(countsOf(manifest), [20, 2, 3]);
  assert.deepEqual([...manifest.sets.validation.ids], ['validation/a/0.png', 'validation/a/1.png']);
  assert.deepEqual([...manifest.sets.validation.paths], ['val/a/0.png', 'val/a/1.png']);
  assert.deepEqual([...manifest.sets.test.labels], [1, 1, 1]);
});

test('using one folder for two splits is rejected, even through a symlink or a different path spelling', async (context) => {
  const folder = await folderWith(context, classFolders('train', ['a', 'b']));
  await symlink('train', path.join(folder, 'linked'));
  for (const validation of ['file:train/', 'file:./train', 'file:linked']) {
    const split = { kind: 'explicit', train: 'file:train', validation, test: 'file:train' } as const;
    await assert.rejects(indexed(folder, { source: 'file:.', split }), {
      code: 'DataInvalid',
      message: /^spec\.data\.split\.folders\.validation: .*0\.png .*train set/,
    });
  }
});

test('the train, validation and test splits can each be read from their own CSV file', async (context) => {
  const images = classFolders('images', ['a', 'b'], 3);
  const csv = (i: number): string => `path,label\nimages/a/${i}.png,a\nimages/b/${i}.png,b\n`;
  const folder = await folderWith(context, { ...images, '0.csv': csv(0), '1.csv': csv(1), '2.csv': csv(2) });
  const split = { kind: 'explicit', train: 'file:0.csv', validation: 'file:1.csv', test: 'file:2.csv' } as const;
  const { manifest, format, root } = await indexed(folder, { source: 'file:.', split });
  assert.deepEqual([format, root], ['csv', folder]);
  assert.deepEqual(countsOf(manifest), [2, 2, 2]);
  assert.deepEqual([...manifest.sets.test.paths], ['images/a/2.png', 'images/b/2.png']);
});

const rowsOf = (rows: readonly string[]): string => `path,label,split,patient\n${rows.join('\n')}\n`;
const csvRows = (rows: readonly string[]): Record<string, string> => ({
  'set.csv': rowsOf(rows),
  ...Object.fromEntries(rows.filter((row) => !row.startsWith('.')).map((row) => [row.split(',')[0] as string, row])),
});

test('a split column defines the splits', async (context) => {
  const rows = splitNames.flatMap((set) => ['a', 'b'].map((label) => `${set}-${label}.png,${label},${set},${set}`));
  const folder = await folderWith(context, csvRows(rows));
  const { manifest, root } = await indexed(folder, { source: 'file:set.csv' });
  assert.equal(root, folder);
  for (const set of splitNames) assert.deepEqual([...manifest.sets[set].ids], [`${set}-a.png`, `${set}-b.png`]);
});

const explicit = { kind: 'explicit', train: 'file:train', validation: 'file:val', test: 'file:test' } as const;

const refused: readonly (readonly [
  what: string,
  files: Readonly<Record<string, string>>,
  spec: Partial<DataSpec>,
  code: string,
  message: RegExp,
])[] = [
  [
    'having only one class',
    classFolders('set', ['a']),
    {},
    'DataInvalid',
    /^spec\.data\.source: .*set has only one class \("a"\); expected two or more$/,
  ],
  [
    'having too few samples for a split',
    classFolders('set', ['a', 'b'], 1),
    {},
    'DataInvalid',
    /^spec\.data\.split\.validation: .*empty \(0\.2 of 2 samples\); [^;]*$/,
  ],
  [
    'a split column without training samples',
    csvRows(['1.png,a,test,p', '2.png,b,validation,p', '3.png,a,test,p']),
    { source: 'file:set.csv' },
    'DataInvalid',
    /^spec\.data\.source: .*splits have no train /,
  ],
  [
    'an extra folder level above the classes',
    classFolders('set/pictures', ['a', 'b']),
    {},
    'DataInvalid',
    /has only one class \("pictures"\); expected two or more, as in "file:.*set\/pictures"$/,
  ],
  [
    'a class missing from the training set',
    { ...classFolders('train', ['a', 'b']), ...classFolders('val', ['a', 'c']), ...classFolders('test', ['b']) },
    { source: 'file:.', split: explicit },
    'DataInvalid',
    /^spec\.data\.split: .*no training sample of c;/,
  ],
  [
    'a class whose only sample is not in the training set',
    { ...classFolders('set', ['a', 'b'], 20), 'set/rare/1.png': 'rare' },
    { split: { kind: 'hash', train: 0.4, validation: 0.3, test: 0.3 } },
    'DataInvalid',
    /found no training sample of rare;/,
  ],
  [
    'a missing split folder',
    classFolders('train', ['a', 'b']),
    { source: 'file:.', split: explicit },
    'SourceNotFound',
    /^spec\.data\.split\.folders\.validation: file:val does not exist \(resolved to .*val\)$/,
  ],
  ['a missing source', {}, {}, 'SourceNotFound', /^spec\.data\.source: file:set does not exist/],
  [
    'an unknown example',
    {},
    { source: 'example:cats' },
    'SourceNotFound',
    /"cats"; .*mnist-digits, emoji, skin-patches/,
  ],
  ['an unsupported source scheme', {}, { source: 'hf:owner/set' }, 'NotSupported', /only file:PATH and example:NAME/],
  [
    'a group column on a folder source',
    classFolders('set', ['a', 'b']),
    { split: { ...byHash, group: 'patient' } },
    'DataInvalid',
    /^spec\.data\.split\.group: found "patient", .*no columns/,
  ],
  [
    'a missing file',
    { 'set.csv': 'path,label\n1.png,a\n2.png,b\n3.png,a\n4.png,b\n5.png,a\n6.png,b\n' },
    { source: 'file:set.csv', split: { kind: 'hash', train: 0.5, validation: 0.25, test: 0.25 } },
    'SourceNotFound',
    /^the sample .*\.png cannot be read: ENOENT/,
  ],
  [
    'a folder listed as a sample',
    csvRows(['1.png,a,train,p', '2.png,b,train,p', '3.png,a,validation,p', '.,b,test,p']),
    { source: 'file:set.csv' },
    'SourceNotFound',
    /^the sample .* cannot be read: EISDIR/,
  ],
];

for (const [what, files, spec, code, message] of refused) {
  test(`a dataset is rejected for ${what}`, async (context) => {
    const folder = await folderWith(context, files);
    await assert.rejects(indexed(folder, spec), { code, message });
  });
}

test('splitting by a patient column keeps all samples of a patient in one split', async (context) => {
  const rows = Array.from({ length: 60 }, (_, i) => `${i}.png,${i % 2 ? 'a' : 'b'},patient${i % 20}`);
  const folder = await folderWith(context, {
    'set.csv': `path,label,patient\n${rows.join('\n')}\n`,
    ...Object.fromEntries(rows.map((_, i) => [`${i}.png`, `${i}`])),
  });
  const { manifest } = await indexed(folder, { source: 'file:set.csv', split: { ...byHash, group: 'patient' } });
  assert.equal(idsOf(manifest).length, 60);
  const setsOfPatient = new Map<number, Set<string>>();
  for (const set of splitNames) {
    for (const id of manifest.sets[set].ids) {
      const patient = Number.parseInt(id, 10) % 20;
      setsOfPatient.set(patient, (setsOfPatient.get(patient) ?? new Set()).add(set));
    }
  }
  assert.ok([...setsOfPatient.values()].every((sets) => sets.size === 1));
});

test('Unicode variants of a class name are merged into one class', async (context) => {
  const folder = await folderWith(context, {
    ...classFolders('train', ['Café', 'b']),
    ...classFolders('val', ['Cafe\u0301', 'b']),
    ...classFolders('test', ['Café\u00A0', 'b']),
  });
  const { manifest } = await indexed(folder, { source: 'file:.', split: explicit });
  assert.deepEqual(manifest.classes, ['Café', 'b'].toSorted());
});

test('skipped files and suspicious class names cause warnings', async (context) => {
  const folder = await folderWith(context, {
    ...classFolders('set', ['cat', 'CafÃ©']),
    'set/cat/a.CR2': 'raw',
    'set/cat/b.cr2': 'another',
    'set/cat/notes.txt': 'text',
    'set/c.png': 'nowhere',
  });
  const { warnings } = await indexed(folder, { of: imageModality });
  const [left, garbled, ...others] = warnings;
  assert.match(left ?? '', /\["c\.png", "cat\/a\.CR2", "cat\/b\.cr2", "cat\/notes\.txt"\]$/);
  assert.match(garbled ?? '', /^"CafÃ©" for "Café": /);
  assert.deepEqual(others, []);
});

test('a dataset of byte-identical files is refused', async (context) => {
  const files = classFolders('set', ['a', 'b'], 40);
  const same = Object.fromEntries(Object.keys(files).map((name) => [name, 'the same']));
  const folder = await folderWith(context, same);
  await assert.rejects(indexed(folder), { code: 'DataInvalid', message: /16 of 16 test samples are related/ });
  assert.deepEqual((await indexed(await folderWith(context, files))).warnings, []);
});

test('a train.csv that lists 150,000 missing files is read without crashing', async (context) => {
  const folder = await folderWith(context, classFolders('set', ['a', 'b']));
  const rows = (from: number): string[] =>
    [0, 1].flatMap((i) => ['a', 'b'].map((l) => `set/${l}/${from + i}.png,${l}`));
  const lost = Array.from({ length: 150_000 }, (_, i) => `gone/${i}.png,a`);
  const listOf = (lines: readonly string[]): string => ['path,label', ...lines, ''].join('\n');
  const lists = { 'train.csv': listOf([...rows(0), ...lost]), 'val.csv': listOf(rows(2)), 'test.csv': listOf(rows(4)) };
  await writeFiles(folder, lists);
  const split = {
    kind: 'explicit',
    train: 'file:train.csv',
    validation: 'file:val.csv',
    test: 'file:test.csv',
  } as const;
  assert.equal((await indexed(folder, { split, missingMax: 1 })).missing.length, lost.length);
});

test('missing files and unlabeled rows both count toward the data.maxBadSamples limit', async (context) => {
  const rows = Array.from(
    { length: 18 },
    (_, i) => `set/${i % 2 ? 'a' : 'b'}/${i >> 1}.png,${i % 2 ? 'a' : 'b'},FALSE`,
  );
  // Spreadsheets save rows in which only a box was never ticked.
  const list = ['path,label,seen', ...rows, 'gone.png,a,FALSE', 'set/a/9.png,,TRUE', ',,FALSE', ',,FALSE'].join('\n');
  const folder = await folderWith(context, { ...classFolders('set', ['a', 'b']), 'set.csv': list });
  const { manifest, missing, warnings } = await indexed(folder, { source: 'file:set.csv', missingMax: 0.1 });
  assert.deepEqual([idsOf(manifest).length, missing], [18, ['gone.png', 'set/a/9.png']]);
  assertMessages(warnings, [
    /^not used: the column "seen"/,
    /^2 of 20 .*missing \(gone\.png; searched .*\).*\(set\/a\/9\.png has no "label" in line 21\); skipping/,
  ]);
  await assert.rejects(indexed(folder, { source: 'file:set.csv', missingMax: 0.05 }), {
    message: /^spec\.data\.source: 2 of 20 .*at most 5 ?%.*`--set data\.maxBadSamples=0\.1`/,
  });
});

test('the error for a single-class dataset mentions the samples that were skipped as missing', async (context) => {
  const folder = await folderWith(context, { '1.png': '', 'set.csv': 'path,label\n1.png,a\ngone.png,b' });
  await assert.rejects(indexed(folder, { source: 'file:set.csv', missingMax: 0.5 }), {
    code: 'DataInvalid',
    message: /one class \("a"\); .*; 1 of 2 .*missing \(gone\.png; searched .*\)$/,
  });
});

test('HEIC and JFIF files are images', async (context) => {
  const folder = await folderWith(context, { 'set/a/1.heic': '', 'set/a/2.jfif': '', 'set/a/3.png': '' });
  const directories = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  const { listed } = await findSamples({ source: 'file:set', split: byHash, of: imageModality }, directories);
  assert.equal(listed.length, 3);
});

test('a dataset error reports the combined count of missing files and incomplete rows', async (context) => {
  const folder = await folderWith(context, {
    '1.png': '',
    '2.png': '',
    'set.csv': 'path,label\n1.png,a\ngone.png,b\n2.png,',
  });
  await assert.rejects(
    indexed(folder, { source: 'file:set.csv', missingMax: 1 }),
    /; 2 of 3 listed samples cannot be used/,
  );
});

test('tars selected by a brace pattern form one dataset', async (context) => {
  const folder = await temporaryFolder(context);
  const tar = (first: string) => tarFile({ '1.png': first, '1.cls': 'a', '2.png': `not ${first}`, '2.cls': 'b' });
  await writeFiles(folder, { 'set/train.tar': tar('one'), 'set/val.tar': tar('two'), 'set/test.tar': tar('three') });
  const { root, format, manifest } = await indexed(folder, {
    source: 'file:set/{train,val,test}.tar',
    of: imageModality,
  });
  assert.deepEqual([root, format], [path.join(folder, 'set'), 'webdataset']);
  assert.deepEqual(countsOf(manifest), [2, 2, 2]);
});

test('splitting with data.split.group set to "path" is allowed for a dataset of class folders', async (context) => {
  const folder = await folderWith(context, classFolders('set', ['a', 'b'], 1));
  const spec = {
    source: 'file:set',
    format: 'imageFolder',
    split: { ...byHash, group: 'path' },
    of: imageModality,
  } as const;
  const { listed } = await findSamples(spec, { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') });
  assert.deepEqual([...listed.ids], ['a/0.png', 'b/0.png']);
});

test('a spreadsheet error such as #N/A is rejected as a class label', async (context) => {
  const rows = splitNames.flatMap((set) => [`${set}-1.png,a,${set},p`, `${set}-2.png,#N/A,${set},p`]);
  const folder = await folderWith(context, csvRows(rows));
  const spec = { source: 'file:set.csv', split: byHash, of: anySample };
  const indexing = indexDataset(spec, { baseDirectory: folder, cacheDirectory: `${folder}/cache` });
  await assert.rejects(indexing, { code: 'DataInvalid', message: /set\.csv:3: found the label "#N\/A"/ });
});

test('a multi-label class that is absent from the test set causes a warning', async (context) => {
  const folder = await folderWith(
    context,
    csvRows(['1.png,run|fly,train,p', '2.png,run|fly,val,p', '3.png,run,test,p']),
  );
  const { manifest, warnings } = await indexed(folder, { source: 'file:set.csv', labels: 'tags' });
  assert.deepEqual(manifest.classes, ['fly', 'run']);
  assertMessages(warnings, [/^no test sample has fly: /]);
});

test('an indexed dataset is flagged as text pairs if its table has a text_pair column', async (context) => {
  const rows = splitNames.flatMap((set) => ['a', 'b'].map((label) => `${set} ${label},So ${set}.,${label},${set}`));
  const arePairsWith = async (second: string) => {
    const folder = await folderWith(context, { 'set.csv': [`text,${second},label,split`, ...rows].join('\n') });
    return (await indexed(folder, { source: 'file:set.csv', of: textModality })).arePairs;
  };
  assert.deepEqual([await arePairsWith('text_pair'), await arePairsWith('note')], [true, undefined]);
});

test("a table's cached texts are not shared between jobs with different data settings", async (context) => {
  const list = 'text,title,label\nIt rains.,Rain,1';
  const folder = await folderWith(context, { 'a.csv': list, 'b.csv': list });
  const fileOf = async (spec: Partial<DataSpec>) => {
    const options = { baseDirectory: folder, cacheDirectory: `${folder}/cache` };
    return (await findSamples({ source: 'file:a.csv', split: byHash, of: textModality, ...spec }, options)).listed.at(0)
      ?.file;
  };
  const files = [await fileOf({})];
  for (const spec of [
    { source: 'file:b.csv' },
    { columns: { text: 'title' } },
    { encoding: 'windows-1252' },
    { split: { ...byHash, group: 'title' } },
    { labels: 'none' },
    { endMark: '</s>' },
  ] as const)
    files.push(await fileOf(spec));
  assert.deepEqual([new Set(files).size, await fileOf({})], [files.length, files[0]]);
});

const column = (...labels: readonly string[]) => ({ labels, locationOf: () => 'list.csv:2' });

test('the label 1.500 is 1500 next to labels like 2,5', () => {
  assert.equal(readLabels(column('1.500', '2,5'), { labels: 'numbers', classes: [] }).numberOf('1.500'), 1500);
});

test('class names that differ only in letter case are refused', async (context) => {
  const folder = await folderWith(context, classFolders('set', ['cat', 'Cat']));
  await assert.rejects(indexed(folder), { code: 'DataInvalid', message: /"Cat" and "cat"/ });
});
