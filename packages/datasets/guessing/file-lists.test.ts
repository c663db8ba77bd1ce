import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { mediaFiles, range } from '../testing/media-files.ts';
import { guessJob } from './guess-job.ts';

const videos = mediaFiles(range(12).map((i) => `v${i}.mp4`));
/** N stands for the line's number, and L for a label. */
const listOf = (form: string): string =>
  range(12)
    .map((i) => `${form.replaceAll('N', String(i)).replace('L', String(i % 2))}\n`)
    .join('');

test('a DALI file list with times in seconds is read as clips', async (context) => {
  const folder = await folderWith(context, { ...videos, 'list.txt': listOf('vN.mp4 0 0.0 4.0\nvN.mp4 1 5 9.5') });
  for (const source of [folder, path.join(folder, 'list.txt')])
    assert.equal((await guessJob(source)).found, '24 clips in 2 classes');
});

for (const form of [
  'vN.mp4 L 7',
  'vN.mp4 L 10 250',
  'vN.mp4 0.5 4.0 run',
  'vN.mp4 run jump',
  'L vN.mp4',
  'vN L 7',
  'frames/takeN 120 L',
  'my photo N.jpg 1,2,30,40,L',
]) {
  test(`a list with lines such as "${form}" is not taken for prose`, async (context) => {
    const folder = await folderWith(context, { ...videos, 'list.txt': listOf(form) });
    for (const source of [path.join(folder, 'list.txt'), folder])
      await assert.rejects(guessJob(source), { code: 'DataInvalid', message: /list\.txt.*label/s });
  });
}

test('prose that mentions files is still prose', async (context) => {
  const folder = await folderWith(context, { 'notes.txt': listOf('On day N we watched vN.mp4 and liked it a lot.') });
  assert.equal((await guessJob(path.join(folder, 'notes.txt'))).task, 'languageModeling');
});
