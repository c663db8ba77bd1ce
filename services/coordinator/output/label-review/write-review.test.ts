import assert from 'node:assert/strict';
import { appendFile, mkdir, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { readManifest, writeManifest } from '@thaw/common/data/manifest-file.ts';
import { indexDataset } from '@thaw/datasets/index-dataset.ts';
import { claimOutput } from '@thaw/results/output-folder/claim-folder.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { encodeScores, reviewedSamples } from '@thaw/tasks/probes/label-review/label-scores.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { resolvedTinyJob } from '../../../../test/support/fixtures/resolved-tiny-job.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { writeLabelReview } from './write-review.ts';

const rows = Array.from({ length: 60 }, (_, i) => ({
  i,
  label: ['=a', 'b', 'c', 'd', 'e'][i % 5],
  split: ['train', 'validation', 'test'][i % 3],
}));
const table = (header: string, cells: (i: number) => string) =>
  [`${header},label,split`, ...rows.map(({ i, label, split }) => `${cells(i)},${label},${split}`)].join('\n');
const filesOf = (nameOf: (i: number) => string) => Object.fromEntries(rows.map(({ i }) => [nameOf(i), `${i}`]));

const datasets = {
  images: ['imageClassification', { ...filesOf((i) => `-${i}.png`), 'a.csv': table('path', (i) => `-${i}.png`) }],
  'groups of time ranges': [
    'videoClassification',
    {
      ...filesOf((i) => `${i}.mp4`),
      'a.csv': table('path,start,end,athlete', (i) => `${i % 30}.mp4,${i}.5,${i + 1},p${i % 15}`),
    },
  ],
  texts: [
    'textClassification',
    { 'a.csv': table('text', (i) => `"=SUM(${i}), ""quoted""\nand long enough to be a text"`) },
  ],
  'text pairs': ['textClassification', { 'a.csv': table('premise,hypothesis', (i) => `first ${i},+second ${i}`) }],
} as const;

async function aRun(context: TestContext, kind: keyof typeof datasets = 'images') {
  const [task, files] = datasets[kind];
  const folder = await folderWith(context, files);
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 } as const;
  const index = (source: string) =>
    indexDataset(
      { source, split, of: modalityOf(task) },
      { baseDirectory: folder, cacheDirectory: `${folder}/.cache` },
    );
  const data = await index('file:a.csv');
  const { length } = reviewedSamples(data.manifest);
  const margins = Float32Array.from({ length }, (_, i) => (i === 0 ? Number.NaN : 0.5 - i / length));
  const blobs = {
    read: async () =>
      Buffer.from(encodeScores({ margins, rivals: Int32Array.from(margins.keys(), (i) => Math.floor(i / 12)) })),
  };
  const tiny = resolvedTinyJob();
  const preprocessing = { ...tiny.model.preprocessing, ...(data.arePairs && { hasPairs: true }) };
  const write = (out: string, source = 'file:a.csv', reported = { digest: 'sha256:a', skipped: '' }) => {
    const job = { ...tiny, data: { ...tiny.data, source }, model: { ...tiny.model, preprocessing } };
    const prepared = {
      job,
      manifest: data.manifest,
      dataRoot: data.root,
      ...(task === 'textClassification' && { texts: data }),
    };
    return writeLabelReview(reported, { out, prepared, blobs });
  };
  const out = path.join(folder, 'out');
  await claimOutput(out, claim);
  return { out, data, index, write };
}

const claim = { uid: '01A', name: 'a', jobDigest: 'sha256:a', overwrite: true };

for (const kind of Object.keys(datasets) as (keyof typeof datasets)[]) {
  it(`the table is the same dataset again, without a warning or a formula: ${kind}`, async (context) => {
    const { out, data, index, write } = await aRun(context, kind);
    const review = await write(out);
    assert.deepEqual([review?.scored, review?.suspicious], [{ train: 19, validation: 20, test: 20 }, 29]);
    assert.deepEqual(
      review?.listed.map(({ split, margin }) => [split, margin]),
      [
        ['test', -0.4833],
        ['test', -0.4667],
        ['test', -0.45],
      ],
    );
    assert.doesNotMatch(await readFile(path.join(out, 'label-review.csv'), 'utf8'), /(^|,)"[=+\-@]/m);
    const again = await index('file:out/label-review.csv');
    assert.deepEqual([again.manifest.digest, again.warnings], [data.manifest.digest, []]);
    const groupsOf = ({ manifest }: typeof data) => [...(readManifest(writeManifest(manifest)).sets.test.groups ?? [])];
    assert.deepEqual(groupsOf(again), groupsOf(data));
    assert.equal(groupsOf(data).length > 0, kind === 'groups of time ranges');
  });
}

it('a new run replaces a table, unless it is corrected or is the dataset', async (context) => {
  const { out, write } = await aRun(context);
  const tableAfter = async (source?: string) => {
    await claimOutput(out, claim);
    return (await write(out, source))?.table;
  };
  assert.deepEqual([await tableAfter(), await tableAfter()], ['label-review.csv', 'label-review.csv']);
  assert.equal(await tableAfter('file:out/label-review.csv'), 'label-review-2.csv');
  await appendFile(path.join(out, 'label-review.csv'), 'corrected');
  assert.equal(await tableAfter(), 'label-review-2.csv');
  assert.equal((await write(out, 'a.csv', { digest: '', skipped: 'why' }))?.skipped, 'why');
  assert.deepEqual(
    (await readdir(out)).filter((name) => name.endsWith('.csv')),
    ['label-review.csv'],
  );
  assert.match(await readFile(path.join(out, 'label-review.csv'), 'utf8'), /corrected$/);
});

it("--overwrite refuses to delete a sweep's trial with a corrected table", async (context) => {
  const { out, write } = await aRun(context);
  const trial = sweepFiles(out).trial(1);
  await mkdir(trial, { recursive: true });
  await write(trial);
  await appendFile(path.join(trial, 'label-review.csv'), 'corrected');
  await assert.rejects(claimOutput(out, claim), { code: 'OutputConflict', message: /001\/label-review\.csv/ });
});

it('a table that cannot be written skips the review', async (context) => {
  const { out, write } = await aRun(context);
  assert.match((await write(path.join(out, '.thaw', 'job.json')))?.skipped ?? '', /job\.json/);
});
