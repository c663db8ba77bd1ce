import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { endMarks, usualEndMark as mark } from '@thaw/common/modalities/texts/end-of-text.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { SampleList } from '../../sample-list.ts';
import { readMarkedFiles, readTextParts } from './text-parts.ts';

const folder = await temporaryFolder({ after });

async function divided(text: string, marks: RegExp | null = endMarks()) {
  await writeFiles(folder, { 'a.txt': text });
  const [file, parts]: [string, string[]] = [`${folder}/a.txt`, []];
  const add = (part: string) => ({ file, offset: parts.push(part), bytes: part.length });
  const { warnings } = await readTextParts({ file, field: 'data', marks, written: { add } });
  return { parts, said: warnings.join() };
}

test('marks without a text between them make no part, and the last text gets one', async () => {
  assert.deepEqual(await divided(`${mark}One.`), {
    parts: [`One.${mark}`],
    said: 'a.txt is divided at the marks between its texts into 1 part, and each part lies in one set',
  });
  const { parts, said } = await divided(`One.${mark} \n${mark}Two.${mark}`);
  assert.deepEqual(parts, [`One.${mark} \n`, `Two.${mark}`]);
  assert.match(said, / into 2 parts, /);
  assert.deepEqual((await divided(mark, null)).parts, [mark]);
});

/** A text of so many characters, the last of which are `end`. */
const ending = (length: number, end = ''): string => end.padStart(length, 'x');

for (const [what, text, lengths] of [
  [
    'a paragraph of four times the wanted length stays whole',
    `${ending(3000, '\n')}${ending(5192, '\n\n')}y`,
    [8192, 1],
  ],
  ['a longer paragraph is divided at a line', `${ending(3000, '\n')}${ending(5193, '\n\n')}y`, [3000, 5193, 1]],
  ['a line stays whole, however long it is', ending(9000), [9000]],
  ['a marked text of four times the wanted length stays whole', ending(3000, '\n\n') + ending(5192, mark), [8192]],
  ['a longer marked text is divided at a paragraph', ending(3000, '\n\n') + ending(5193, mark), [3000, 5193]],
  ['a marked text of one long line ends at its mark', ending(9000, mark) + ending(20, mark), [9000, 20]],
] as const) {
  test(what, async () => {
    assert.deepEqual(
      (await divided(text)).parts.map(({ length }) => length),
      lengths,
    );
  });
}

test('parts are twice as long once a text has 128 of that length', async () => {
  assert.match((await divided(ending(128 * 4096 - 1))).said, /into 1 part of whole paragraphs, about 2\.0 kB each/);
  assert.match((await divided(ending(128 * 4096))).said, /about 4\.1 kB each/);
});

test('files are divided at marks where they are fewer than 128, and all can be read', async () => {
  await writeFiles(folder, { marked: `${mark}One.`, plain: 'Two.', latin: Buffer.from('Käfer', 'latin1') });
  const saidOf = async (...names: readonly string[]) => {
    const files = names.map((name, i) => ({ id: String(i), file: `${folder}/${name}`, label: '' }));
    return (await readMarkedFiles(new SampleList(folder, files), { marks: endMarks() }))?.warnings;
  };
  assert.deepEqual(await saidOf('marked', 'plain'), [
    '1 of 2 files is divided at the marks between texts, which makes 2 texts',
  ]);
  assert.equal(await saidOf('marked', 'latin'), undefined);
  assert.equal(await saidOf(...Array(128).fill('marked')), undefined);
});
