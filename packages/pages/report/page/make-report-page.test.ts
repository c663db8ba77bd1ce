import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { someData } from '@thaw/coordinator/testing/some-page-data.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { makeReportPage } from './make-report-page.ts';

const anImage = (width: number) =>
  sharp({ create: { width, height: 2, channels: 3, background: 'red' } })
    .png()
    .toBuffer();

it('the report page loads images of mistakes and near-duplicates from their files or byte ranges', async (context) => {
  const dataRoot = await temporaryFolder(context);
  const [three, four, five] = [await anImage(3), await anImage(4), await anImage(5)];
  await writeFiles(dataRoot, { packed: Buffer.concat([three, four]), 'five.png': five });
  const test = {
    ids: ['a', 'b'],
    paths: ['packed', 'packed'],
    offsets: [0, three.length],
    byteLengths: [three.length, four.length],
  };
  const train = { ids: ['x', 'a'], paths: ['gone.png', 'five.png'], byteLengths: [] };
  const listed = [{ set: 'test', id: 'a', other: { set: 'train', id: 'a' }, likeness: 1 }] as const;
  const nearDuplicates = { compared: { train: 2, validation: 0, test: 2 }, found: { validation: 0, test: 1 }, listed };
  const worstMistakes = ['b', 'unlisted'].map((id) => ({ id, truth: 'no', prediction: 'yes' }));
  const { report, job, origin, endedAt } = someData({ test: { worstMistakes }, report: { nearDuplicates } });
  const sources = { report, job, origin, endedAt, dataRoot, manifest: { classes: [], sets: { train, test } } as never };
  const page = await makeReportPage({ ...sources, eventsFile: path.join(dataRoot, 'events.jsonl') });
  assert.deepEqual(
    [...page.matchAll(/<img [^>]* width="(\d)"/g)].map(([, width]) => width),
    ['4', '3', '5'],
  );
  assert.match(page, /no image: .*no longer exists/);
  await assert.rejects(makeReportPage({ ...sources, eventsFile: dataRoot }), { code: 'StorageFailed' });
  const gone = { set: 'train', id: 'x' } as const;
  const many = {
    ...nearDuplicates,
    found: { validation: 0, test: 9 },
    listed: Array(9).fill({ ...listed[0], id: 'x', other: gone }),
  };
  const crowded = { ...sources, report: { ...report, nearDuplicates: many }, eventsFile: path.join(dataRoot, 'none') };
  assert.match(await makeReportPage(crowded), / 8 most similar/);
});
