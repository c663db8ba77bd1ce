import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type DataManifest, type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { imageFingerprints } from '@thaw/tasks/modalities/images/fingerprint.ts';
import sharp from 'sharp';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { smallBucket } from '../remote/testing/small-bucket.ts';
import { searchInBackground } from './background-search.ts';
import { comparedSamples } from './compared-samples.ts';
import { type CheckOptions, checkSplits } from './split-check.ts';
import { readSplitCheck } from './split-check-cache.ts';

const folder = await temporaryFolder({ after });
let lookingAt: CheckOptions;
before(async () => {
  lookingAt = { fingerprints: imageFingerprints, dataRoot: folder };
});

/** Twelve soft spots of color on gray; another image for another name. */
function syntheticImage(name: string) {
  const stream = keyedStream(1, 'initialise', 'picture', name);
  const spots = Array.from({ length: 12 }, () => {
    const [x, y, r] = [stream.uniform() * 160, stream.uniform() * 120, 10 + stream.uniform() * 25];
    const color = [0, 0, 0].map(() => Math.floor(stream.uniform() * 256)).join(',');
    return `<circle cx="${x}" cy="${y}" r="${r}" fill="rgb(${color})"/>`;
  });
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="160" height="120"><rect width="160" height="120" fill="#888"/>${spots.join('')}</svg>`;
  return sharp(Buffer.from(svg)).flatten();
}

async function written(name: string, image: ReturnType<typeof syntheticImage>): Promise<string> {
  const file = path.join(folder, name);
  await writeFile(file, await image.toBuffer());
  return name;
}

function manifestOf(files: Readonly<Record<SplitName, readonly string[]>>, bytesEach = 1): DataManifest {
  const columns = splitNames.map((set) => {
    const paths = files[set];
    return [set, { ids: paths, paths, labels: paths.map(() => 0), byteLengths: paths.map(() => bytesEach) }] as const;
  });
  return { classes: [], sets: Object.fromEntries(columns) as never, digest: '' };
}

/** Something that the other image lacks. */
const spot = Buffer.from('<svg width="40" height="40"><circle cx="20" cy="20" r="14" fill="#fd0"/></svg>');

it('the near-duplicate search finds resized, recompressed and brightened copies, but no other images', async () => {
  const train = ['a', 'b', 'c', 'd', 'e', 'f'];
  const files = {
    train: await Promise.all(train.map((name) => written(`${name}.png`, syntheticImage(name).png()))),
    validation: [
      await written('a-small.png', syntheticImage('a').resize(60, 45).png()),
      await written('x.png', syntheticImage('x').png()),
      await written('flat.png', sharp({ create: { width: 40, height: 30, channels: 3, background: '#c63' } }).png()),
    ],
    test: [
      await written('b-poor.jpg', syntheticImage('b').jpeg({ quality: 20 })),
      await written('c-bright.png', syntheticImage('c').linear(0.8, 30).png()),
      await written('x-again.webp', syntheticImage('x').webp({ quality: 40 })),
      await written('c-mirrored.png', syntheticImage('c').flop().png()),
      await written('y.png', syntheticImage('y').png()),
      await written(
        'd-with-more.png',
        syntheticImage('d')
          .composite([{ input: spot, left: 60, top: 40 }])
          .png(),
      ),
    ],
  };
  await writeFile(path.join(folder, 'torn.png'), 'no picture');
  const manifest = manifestOf({ ...files, test: [...files.test, 'torn.png', 'gone.png'] });
  const { check, isWhole } = await checkSplits(comparedSamples(manifest), lookingAt);
  const { compared, found, listed } = check;
  assert.equal(isWhole, false, 'a file is gone');
  assert.deepEqual(compared, { train: 6, validation: 2, test: 6 });
  assert.deepEqual(found, { validation: 1, test: 3 });
  assert.deepEqual(Object.fromEntries(listed.map(({ id, other }) => [id, `${other.set} ${other.id}`])), {
    'a-small.png': 'train a.png',
    'b-poor.jpg': 'train b.png',
    'c-bright.png': 'train c.png',
    'x-again.webp': 'validation x.png',
  });
  const likenesses = listed.map(({ likeness }) => likeness);
  assert.deepEqual(likenesses, [...likenesses].sort().reverse());
});

it('the near-duplicate search checks only an evenly spaced subset of a large dataset', async () => {
  const names = await Promise.all(
    Array.from({ length: 9 }, (_, i) => written(`many-${i}.png`, syntheticImage(`many ${i}`).png())),
  );
  const manifest = manifestOf({ train: names, validation: names, test: [] });
  const limits = { train: 3, validation: 3, test: 3 };
  const { check, isWhole } = await checkSplits(comparedSamples(manifest, limits), lookingAt);
  assert.ok(isWhole);
  assert.deepEqual(check.compared, { train: 3, validation: 3, test: 0 });
  assert.deepEqual(
    check.listed.map(({ id, likeness }) => [id, likeness]),
    [['many-0.png', 1], ['many-3.png', 1], ['many-6.png', 1]], // biome-ignore format: pairs
  );
  const large = manifestOf({ train: names, validation: names, test: [] }, 2_000_000);
  const { check: fewer } = await checkSplits(comparedSamples(large, limits), lookingAt);
  assert.deepEqual(fewer.compared, { train: 1, validation: 1, test: 0 });
});

it('an interrupted near-duplicate search has covered all splits evenly', async () => {
  const names = await Promise.all(
    Array.from({ length: 8 }, (_, i) => written(`${i}.png`, syntheticImage(`${i}`).png())),
  );
  const manifest = manifestOf({ train: names, validation: names.slice(4), test: names.slice(6) });
  const compared: object[] = [];
  await checkSplits(comparedSamples(manifest), {
    ...lookingAt,
    onProgress: (found) => compared.push(found().compared),
  });
  assert.deepEqual(compared[6], { train: 4, validation: 2, test: 1 });
});

it('a stalled near-duplicate search returns its findings so far, can be stopped, and is not cached', async (context) => {
  const name = await written('p.png', syntheticImage('p').png());
  const manifest = { ...manifestOf({ train: [name], validation: ['stalled.png'], test: [] }), digest: 'sha256:cd' };
  const server = createServer().listen(0, '127.0.0.1');
  context.after(() => void server.close());
  await once(server, 'listening');
  const stalled = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const cacheDirectory = path.join(folder, 'cache');
  const search = searchInBackground({
    task: 'imageClassification',
    manifest,
    dataRoot: folder,
    remote: { addressOf: async (file) => (file === name ? file : stalled) },
    cacheDirectory,
    failed: (reason) => assert.fail(reason),
  });
  while ((await search.found())?.compared.train === 0) await delay(20);
  await search.close();
  assert.deepEqual((await search.found())?.compared, { train: 1, validation: 0, test: 0 });
  assert.equal(await readSplitCheck(cacheDirectory, manifest), null);
});

it('a completed near-duplicate search is not repeated on the same data', async () => {
  const names = await Promise.all(['r', 's'].map((name) => written(`${name}.png`, syntheticImage(name).png())));
  const manifest = { ...manifestOf({ train: names, validation: names, test: [] }), digest: 'sha256:ab' };
  const cacheDirectory = path.join(folder, 'cache');
  const options = {
    task: 'imageClassification',
    manifest,
    cacheDirectory,
    failed: (reason: string) => assert.fail(reason),
  } as const;
  const first = searchInBackground({ ...options, dataRoot: folder });
  while (!(await readSplitCheck(cacheDirectory, manifest))) await delay(20);
  const second = searchInBackground({ ...options, dataRoot: 'nowhere' });
  const found = await second.found();
  assert.deepEqual(found?.compared, { train: 2, validation: 2, test: 0 });
  assert.deepEqual(found, await first.found());
});

/** A sample is a number, and two are the more alike the closer they are. */
const numbers: CheckOptions['fingerprints'] = {
  of: async (bytes) => Number(bytes.toString()),
  likeness(one, other) {
    const distance = Math.abs(Number(one) - Number(other));
    return distance < 10 ? 1 - distance / 10 : null;
  },
};

it('the near-duplicate search reports the closest match for each sample, in local and remote files', async (context) => {
  const content = [13, 11, 19, 50, 10].join('');
  await writeFile(path.join(folder, 'pieces'), content);
  const address = `${await smallBucket(context, { pieces: content, whole: '52' })}/data`;
  for (const location of ['pieces', `${address}/pieces`]) {
    const pieces = (['train', 'train', 'train', 'validation', 'test'] as const).map((set, i) => {
      return { set, id: `piece ${i}`, path: location, piece: { offset: 2 * i, bytes: 2 } };
    });
    const whole = ['whole', 'gone'].map((id) => ({ set: 'test', id, path: `${address}/${id}` }) as const);
    const { check, isWhole } = await checkSplits([...pieces, ...whole], { fingerprints: numbers, dataRoot: folder });
    assert.deepEqual(check.listed, [
      { set: 'test', id: 'piece 4', other: { set: 'train', id: 'piece 1' }, likeness: 0.9 },
      { set: 'test', id: 'whole', other: { set: 'validation', id: 'piece 3' }, likeness: 0.8 },
    ]);
    assert.deepEqual([check.compared, isWhole], [{ train: 3, validation: 1, test: 2 }, false]);
  }
});

it('the near-duplicate report shortens a long list of matches but gives the full count', async () => {
  await writeFile(path.join(folder, 'seven'), '7');
  const ids = [...'abcdefghijklmnopqrstuvwxy'];
  const inSet = (set: SplitName) => (id: string) => ({ set, id, path: 'seven' });
  const samples = [
    ...['first', 'second'].map(inSet('train')),
    ...[...ids.slice(9), ...ids.slice(0, 9)].map(inSet('test')),
  ];
  const { check } = await checkSplits(samples, { fingerprints: numbers, dataRoot: folder });
  assert.deepEqual(check.found, { validation: 0, test: 25 });
  assert.deepEqual(
    check.listed.map(({ id, other }) => `${id} ${other.id}`),
    ids.slice(0, 24).map((id) => `${id} first`),
  );
});
