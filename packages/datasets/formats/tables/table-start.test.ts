import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { type TableHints, tableStart } from './table-start.ts';

/** The line on which the table starts, its delimiter, and the number of warnings. */
function startOf(text: string, hints: Partial<TableHints> = {}): [number, string, number] {
  const { body, separator, warnings } = tableStart(text, { file: 'a.csv', of: clipModality, ...hints });
  return [body.search(/[^\n]/) + 1, separator, warnings.length];
}

const clips = 'video,label,notes\na.mp4,jump,\nb.mp4,squat,';
const texts = 'So good!,pos\nSo bad!,neg\nVery good.,pos\nVery bad.,neg';

for (const [what, text, ...expected] of [
  ['its header', clips, 1, ',', 0],
  ['a padded title', `Report,,\n,,\n${clips}`, 3, ',', 0],
  ['a title that is a column name', `Videos\n${clips}`, 2, ',', 0],
  ['a title in a middle column', `,Report,\n${clips}`, 2, ',', 0],
  ['a quoted title with a line break', `"Report 2024\nGym";;\n${clips.replaceAll(',', ';')}`, 3, ';', 0],
  ['comments', `# Exported: 2024-05-17, by Ann\n#Source: take.mp4\n# video, label\n${clips}`, 4, ',', 0],
  ['a row of column groups', `File,Annotation,\n${clips}`, 2, ',', 1],
  ['column groups that are column names', `Video,Label,\n${clips}`, 2, ',', 1],
  ['a full row of column groups', `Source,Annotation,Other\n${clips}`, 2, ',', 1],
  ['lines of keys and values', `Date,2024\nAuthor,Ann\n${clips}`, 3, ',', 1],
  ['a title above unknown column names', 'Bericht;\nAufnahme;Übung\na.mp4;x\nb.mp4;y', 2, ';', 1],
  ['a title above flag columns', 'Report,,\nvideo,jump,squat\na.mp4,0,1', 2, ',', 0],
  ['a comment above paths and labels', '# Exported today\na.mp4 jump\nb.mp4 squat', 2, ',', 0],
  ['a header behind "#"', '# video,label\na.mp4,jump\nb.mp4,squat', 1, ',', 0],
  ['the name of its only column behind "#"', '# text\nSo good\nSo bad', 1, ',', 0],
  ['a column named "#"', '#,Aufnahme,Übung\n1,a.mp4,x\n2,b.mp4,y', 1, ',', 0],
  ['an unnamed index column', ',Satz\n0,Gut\n1,Schlecht', 1, ',', 0],
  ['a file without a label', 'c.mp4,\na.mp4,jump\nb.mp4,squat', 1, ',', 0],
  ['a file whose name starts with "#"', '#1.mp4 jump\n#2.mp4 squat\n3.mp4 jump', 1, ',', 0],
  ['a text that starts with a hashtag', `#blessed today,pos\n${texts}`, 1, ',', 0],
  ['a text that may be a comment', `# 1 of the year,pos\n${texts}`, 2, ',', 1],
  ['a text that may be a title', `Not sure.,\n${texts}`, 2, ',', 1],
  ['unknown names above a row of known ones', `Satz,Art\n${texts}\nquestion,topic`, 1, ',', 0],
  ['one column of texts with commas', 'text\nHi, you\nWell, no\ntitle,category', 1, ',', 0],
  ['names that contain other delimiters', 'video;label;a,b,c,d\na.mp4;x;1\nb.mp4;y;2', 1, ';', 0],
] as const) {
  test(`the first row of a table is found if the file starts with ${what}`, () => {
    assert.deepEqual(startOf(text), expected);
  });
}

test("the job's column names identify the header", () => {
  const text = 'File,Annotation,\nAufnahme,Übung,Notiz\na,x,\nb,y,';
  assert.deepEqual(startOf(text, { columns: { path: 'Aufnahme', label: 'Übung' } }), [2, ',', 1]);
});

test('an id without a label is not taken for a title', () => {
  assert.deepEqual(startOf('v1,\nv2,x\nv3,y', { namesFile: (value) => /^v\d$/.test(value) }), [1, ',', 0]);
});

test('the warning about skipped lines gives the first row and quotes a skipped line', () => {
  const { warnings } = tableStart(`Report\nFile,Annotation,\n${clips}`, { file: 'a.csv', of: clipModality });
  assert.match(warnings.join(), /^a\.csv: .* line 3; .* 2 lines .*"File,Annotation,"$/);
});
