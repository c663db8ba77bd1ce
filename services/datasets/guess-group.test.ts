import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { TaskName } from '@thaw/common/task-names.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { guessGroup } from './guess-group.ts';

const folder = await temporaryFolder({ after });
const images = Array.from({ length: 20 }, (_, i) => `${i}.png`);
await writeFiles(folder, Object.fromEntries([...images, 'a.mp4', 'b.mp4', 'c.mp4'].map((name) => [name, ''])));

async function guessed(task: TaskName, ...lines: readonly string[]) {
  await writeFiles(folder, { 'list.csv': lines.join('\n') });
  return guessGroup(`${folder}/list.csv`, { task, columns: undefined });
}

test('a column of groups is suggested if every sample has a value in it', async () => {
  const [first, ...rows] = images.map((name, i) => `${name},${i % 2},g${i >> 1}`);
  const withFirst = (row = '') => guessed('imageClassification', 'path,label,group', row, ...rows);
  assert.deepEqual(await withFirst(first), { group: 'group', missing: undefined, hasSegments: false });
  assert.equal((await withFirst('0.png,0,')).group, undefined);
});

test('files that are missing and rows without a label are reported', async () => {
  const { missing } = await guessed('imageClassification', 'path,label', '0.png,a', '1.png,b', 'gone.png,a', '2.png,');
  assert.match(missing ?? '', /^2 of 4 .*missing \(gone\.png\).*\(2\.png has no "label" in line 5\)$/);
});

test('time ranges may be segments if more than half of the videos have several', async () => {
  const haveSegments = async (videos: string): Promise<boolean> => {
    const rows = [...videos].map((name, i) => `${name}.mp4,${i},${i + 1},${i % 2}`);
    return (await guessed('videoClassification', 'path,start,end,label', ...rows)).hasSegments;
  };
  assert.deepEqual([await haveSegments('aabbc'), await haveSegments('aaab')], [true, false]);
});
