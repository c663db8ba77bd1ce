import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it, type TestContext } from 'node:test';
import { splitNames, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { smallVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { type S3Server, startS3Server } from '../../../test/support/s3/s3-server.ts';
import { dataSpecOf } from '../data-spec.ts';
import { guessJob } from '../guessing/guess-job.ts';
import { indexDataset } from '../index-dataset.ts';
import { withLocalSamples } from '../remote/local-samples.ts';
import { smallBucket } from '../remote/testing/small-bucket.ts';
import { csv, mediaFiles, range } from '../testing/media-files.ts';
import { videoLayouts } from '../testing/video-layouts.ts';

const address = 's3://data/sets';
const endings: (() => unknown)[] = [];
let layouts = videoLayouts(Buffer.alloc(0), address);
let [folder, server]: [string, S3Server | string] = ['', ''];

before(async () => {
  const context = { after: (ending: () => Promise<void>) => void endings.unshift(ending) };
  folder = await temporaryFolder(context);
  layouts = videoLayouts(
    await smallVideo(folder, { name: 'video.mp4', seconds: 8, rate: '5', size: '32x32' }),
    address,
  );
  const files = Object.entries(layouts).flatMap(([name, layout]) =>
    Object.entries(layout.files).map(([file, content]) => [`data/sets/${name}/${file}`, content] as const),
  );
  await writeFiles(folder, Object.fromEntries(files));
  server = await startS3Server(await temporaryFolder(context), Object.fromEntries(files));
});
after(async () => {
  if (typeof server !== 'string') await server.stop();
  for (const ending of endings) await ending();
});

async function indexed(context: TestContext, task: string, data: object, s3: S3Server['reader']) {
  const { spec } = parseJobFile(JSON.stringify({ task, model: 'hf:a/b', data }), 'job').job;
  return indexDataset(dataSpecOf(spec), { baseDirectory: folder, cacheDirectory: await temporaryFolder(context), s3 });
}

/** Everything that a job takes from a dataset, including each sample's bytes. */
async function contentOf({ manifest, root, remote, warnings, reading }: Awaited<ReturnType<typeof indexed>>) {
  const positions = splitNames.flatMap((set) => Array.from(manifest.sets[set].ids, (_, index) => ({ set, index })));
  const samples = await withLocalSamples({ manifest, dataRoot: root, remote }, positions, (local) =>
    Promise.all(
      positions.map(async ({ set, index }) => {
        const { ids, labels, regions } = manifest.sets[set];
        const bytes = await readSampleFile(sampleFile(local.manifest, local.dataRoot, { set, index }));
        const timeRange = timeRangeOf(manifest.sets[set], index);
        return { set, id: ids.at(index), label: labels[index], regions: regions?.at(index), timeRange, bytes };
      }),
    ),
  );
  return { classes: manifest.classes, samples, ...withoutRoots({ warnings, reading }) };
}

const withoutRoots = <T>(value: T): T =>
  JSON.parse(JSON.stringify(value).replaceAll(`${folder}/data/sets`, '').replaceAll(address, ''));

for (const [name, { source = '', task = 'videoClassification', samples, hasTimeRanges }] of Object.entries(layouts)) {
  it(`${name}: a dataset is read identically from a local folder and from a bucket`, async (context) => {
    if (typeof server === 'string') return context.skip(server);
    const s3 = server.reader;
    const [onDisk, inBucket] = [path.join(folder, 'data/sets', name, source), `${address}/${path.join(name, source)}`];
    const expected = await contentOf(await indexed(context, task, { source: `file:${onDisk}` }, s3));
    assert.deepEqual(
      [expected.samples.length, expected.samples.every(({ timeRange }) => timeRange), expected.classes.length],
      [samples, hasTimeRanges ?? false, 2],
    );
    assert.deepEqual(await contentOf(await indexed(context, task, { source: inBucket }, s3)), expected);
    const given = task === 'actionDetection' ? task : undefined;
    const guessed = await guessJob(inBucket, given, undefined, { s3 });
    assert.deepEqual(withoutRoots(guessed), withoutRoots(await guessJob(onDisk, given)));
  });
}

it('a job can choose which subfolders of a bucket are its train, validation and test sets', async (context) => {
  if (typeof server === 'string') return context.skip(server);
  const source = `${address}/split-folders`;
  const folders = { train: `${source}/test`, validation: `${source}/val`, test: `${source}/train` };
  const { manifest } = await indexed(context, 'videoClassification', { source, split: { folders } }, server.reader);
  assert.match(manifest.sets.train.paths.at(0) ?? '', /^test\//);
});

it('a CSV dataset in a bucket cannot read local files or objects outside its own folder', async (context) => {
  const inside = range(20).map((i) => `${i}.mp4`);
  const outside = [path.join(folder, 'video.mp4'), `../../..${folder}/video.mp4`, '../secret.mp4'];
  const list = csv(
    'path,label',
    [...inside, ...outside].map((file, i) => [file, i % 2]),
  );
  const objects = { ...mediaFiles([...inside.map((file) => `set/${file}`), 'secret.mp4']), 'set/list.csv': list };
  const s3 = { endpoint: await smallBucket(context, objects) };
  const data = { source: 's3://data/set/list.csv', maxBadSamples: 0.5 };
  const { missing, warnings } = await indexed(context, 'videoClassification', data, s3);
  assert.deepEqual(missing, outside);
  assert.match(warnings.join(), /searched s3:\/\/data\/set\b/);
  assert.ok((await readFile(outside[0] as string)).length > 0);
});

it("the error for a dataset that does not exist in a bucket gives the dataset's URL", async (context) => {
  const s3 = { endpoint: await smallBucket(context, { 'set/a.mp4': '' }) };
  for (const source of ['s3://data/other', 's3://data/set/list.csv']) {
    const message = `spec.data.source: ${source} does not exist`;
    await assert.rejects(indexed(context, 'videoClassification', { source }, s3), { code: 'SourceNotFound', message });
  }
});
