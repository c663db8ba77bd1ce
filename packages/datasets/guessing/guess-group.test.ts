import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from './guess-job.ts';

const folder = await temporaryFolder({ after });
const images = Array.from({ length: 20 }, (_, i) => `${i}.png`);
await writeFiles(folder, Object.fromEntries([...images, 'a.mp4', 'b.mp4', 'c.mp4'].map((name) => [name, ''])));

async function guessed(...lines: readonly string[]) {
  await writeFiles(folder, { 'list.csv': lines.join('\n') });
  return guessJob(`${folder}/list.csv`);
}

test('task inference does not suggest grouped splitting by a column that has empty cells', async () => {
  const [first, ...rows] = images.map((name, i) => `${name},${i % 2},g${i >> 1}`);
  const withFirst = (row = '') => guessed('path,label,group', row, ...rows);
  assert.equal((await withFirst(first)).group, 'group');
  assert.equal((await withFirst('0.png,0,')).group, undefined);
});

test('task inference warns about missing files and unlabeled rows in a table', async () => {
  const { warnings } = await guessed('path,label', '0.png,a', '1.png,b', 'gone.png,a', '2.png,');
  assert.match(warnings.join(), /^2 of 4 .*missing \(gone\.png; searched .*\).*\(2\.png has no "label" in line 5\); /);
});

test('action detection is suggested if more than half of the videos have several time ranges', async () => {
  const haveSegments = async (videos: string): Promise<boolean> => {
    const rows = [...videos].map((name, i) => `${name}.mp4,${i},${i + 1},${i % 2}`);
    return (await guessed('path,start,end,label', ...rows)).alternatives?.actionDetection !== undefined;
  };
  assert.deepEqual([await haveSegments('aabbc'), await haveSegments('aaab')], [true, false]);
});
