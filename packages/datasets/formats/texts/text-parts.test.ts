import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { documentSeparators, defaultEosToken as mark } from '@thaw/tasks/modalities/texts/end-of-text.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { SampleList } from '../../sample-list.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { readMarkedFiles, readTextParts } from './text-parts.ts';

const folder = await temporaryFolder({ after });

async function divided(text: string) {
  await writeFiles(folder, { 'a.txt': text });
  const [file, parts]: [string, string[]] = [`${folder}/a.txt`, []];
  const add = (part: string) => ({ file, offset: parts.push(part), bytes: part.length });
  const { warnings } = await readTextParts({ file, field: 'data', marks: documentSeparators(), written: { add } });
  return { parts, said: warnings.join() };
}

test('splitting a file at end-of-text tokens yields no empty documents', async () => {
  const single = await divided(`${mark}One.`);
  assert.deepEqual(single.parts, [`One.${mark}`]);
  assert.match(single.said, /^a\.txt .*end-of-text.* 1 part;/);
  const { parts, said } = await divided(`One.${mark} \n${mark}Two.${mark}`);
  assert.deepEqual(parts, [`One.${mark} \n`, `Two.${mark}`]);
  assert.match(said, / into 2 parts;/);
});

/** A text of so many characters, the last of which are `end`. */
const ending = (length: number, end = ''): string => end.padStart(length, 'x');

for (const [what, text, lengths] of [
  [
    'a paragraph of four times the target length stays whole',
    `${ending(3000, '\n')}${ending(5192, '\n\n')}y`,
    [8192, 1],
  ],
  [
    'a paragraph over four times the target length is split at a line break',
    `${ending(3000, '\n')}${ending(5193, '\n\n')}y`,
    [3000, 5193, 1],
  ],
  ['a line stays whole, however long it is', ending(9000), [9000]],
  [
    'an EOS-terminated text of four times the target length stays whole',
    ending(3000, '\n\n') + ending(5192, mark),
    [8192],
  ],
  [
    'an EOS-terminated text over four times the target length is split at a paragraph',
    ending(3000, '\n\n') + ending(5193, mark),
    [3000, 5193],
  ],
  ['an EOS-terminated text of one long line ends at its EOS token', ending(9000, mark) + ending(20, mark), [9000, 20]],
] as const) {
  test(what, async () => {
    assert.deepEqual(
      (await divided(text)).parts.map(({ length }) => length),
      lengths,
    );
  });
}

test('a larger text file is cut into larger samples', async () => {
  assert.match((await divided(ending(128 * 4096 - 1))).said, /paragraph.* 1 part .*2\.0 kB/);
  assert.match((await divided(ending(128 * 4096))).said, /about 4\.1 kB/);
});

test('files are not cut at end-of-text tokens if the dataset has many files or an unreadable one', async () => {
  await writeFiles(folder, { marked: `${mark}One.`, plain: 'Two.', latin: Buffer.from('Käfer', 'latin1') });
  const warningsOf = async (...names: readonly string[]) => {
    const files = names.map((name, i) => ({ id: String(i), file: `${folder}/${name}`, label: '' }));
    return (await readMarkedFiles(new SampleList(folder, files), { marks: documentSeparators() }))?.warnings;
  };
  assertMessages(await warningsOf('marked', 'plain'), [/^1 of 2 files is .* 2 texts$/]);
  assert.equal(await warningsOf('marked', 'latin'), undefined);
  assert.equal(await warningsOf(...Array(128).fill('marked')), undefined);
});
