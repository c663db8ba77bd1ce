// The contract of inference: all five commands read every kind of input, with the same results from a folder and from a
// real S3 server.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { allCommands } from '@thaw/cli/program/all-commands.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { smallBucket } from '@thaw/datasets/remote/testing/small-bucket.ts';
import { uploadPartBytes } from '@thaw/fetching/bucket.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { writeObject } from '@thaw/fetching/write-object.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { flashInput } from '../support/fixtures/flash-clips.ts';
import { ffmpeg } from '../support/fixtures/small-video.ts';
import { tarFile } from '../support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { jsonLines } from '../support/json-lines.ts';
import { startS3Server } from '../support/s3/s3-server.ts';
import { thawOutput } from '../support/thaw-process.ts';

const cwd = await temporaryFolder({ after });

async function video(hue: number, seconds = 2): Promise<Buffer> {
  const file = path.join(cwd, 'video.mp4');
  await ffmpeg([
    '-y',
    '-f',
    'lavfi',
    '-i',
    `testsrc2=s=32x32:r=4:d=${seconds},hue=h=${hue}+9*t`,
    '-pix_fmt',
    'yuv420p',
    file,
  ]);
  return readFile(file);
}

const [a, b, long] = [await video(0), await video(150), await video(60, 30)];
const files = {
  'clips/clap/a.mp4': a,
  'clips/wave/b.mp4': b,
  'long.mp4': long,
  'paths.csv': 'path\nclips/clap/a.mp4\nclips/wave/b.mp4\n',
  'labels.jsonl': '{"path": "clips/clap/a.mp4", "label": "clap"}\n{"path": "clips/wave/b.mp4", "label": "wave"}\n',
  'ranges.csv': 'path,start,end\nlong.mp4,0,2\nlong.mp4,20.5,22\n',
  'labeled-ranges.csv': 'path,start,end,label\nlong.mp4,0,2,clap\nlong.mp4,20.5,22,wave\n',
  'shards/0.tar': tarFile({ 'a.mp4': a, 'a.cls': 'clap' }),
  'shards/1.tar': tarFile({ 'b.mp4': b, 'b.cls': 'wave' }),
  'outside.csv': `path\nclips/clap/a.mp4\nclips/wave/b.mp4\n${cwd}/video.mp4\n`,
};
const [local, remote] = ['store/data/set', 's3://data/set'];
const server = await startS3Server(
  path.join(cwd, 'store'),
  Object.fromEntries(Object.entries(files).map(([name, content]) => [`data/set/${name}`, content])),
);
after(() => typeof server === 'string' || server.stop());
const reader = typeof server === 'string' ? {} : server.reader;

await writeClipModel(path.join(cwd, 'backbone'), 'V-JEPA 2');
for (let i = 0; i < 20; i++)
  await writeFiles(cwd, { [`train/${i % 2 ? 'wave' : 'clap'}/${i}.mp4`]: await video(17 * i) });
const model = { source: 'file:backbone', input: flashInput };
await writeFiles(cwd, {
  'job.yaml': JSON.stringify({ task: 'videoClassification', model, data: { source: 'train', shards: 1 } }),
});
await thawOutput(['run', 'job.yaml', '--trainers', '1', '--epochs', '1', '--out', 'out'], { cwd });

async function thaw(line: string, { s3 = reader, status = 0 } = {}) {
  const world = { ...capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') }), env: process.env, s3 };
  await allCommands(world).parseAsync([...line.split(' '), '--engine', 'wasm'], { from: 'user' });
  assert.equal(world.status(), status, world.stderrText());
  return { stdout: world.stdoutText().replaceAll(remote, local), stderr: world.stderrText() };
}

let outputs = 0;

async function resultsOf(root: string, names: readonly string[], hasLabels: boolean) {
  const [input, out] = [names.map((name) => `${root}/${name}`).join(' '), `result-${outputs++}`];
  const embeddings = `${root === remote ? 's3://data/' : ''}${out}.${hasLabels ? 'npy' : 'parquet'}`;
  await thaw(`embed out ${input} --out ${embeddings}`);
  await thaw(`label out ${input} --to ${out}.csv --as csv`);
  const evaluate = () => thaw(`evaluate out ${root}/${names[0]} --include-seen --json`);
  if (!hasLabels) await assert.rejects(evaluate(), { code: 'DataInvalid' });
  return {
    predicted: jsonLines<{ probability: number }>((await thaw(`predict out ${input} --json`)).stdout),
    nearest: jsonLines<{ nearest: { similarity: number }[] }>(
      (await thaw(`nearest ${embeddings} ${input} --json --page ${out}.html`)).stdout,
    ),
    thumbnails: (await readFile(path.join(cwd, `${out}.html`), 'utf8')).match(/<img /g)?.length,
    labeled: (await readFile(path.join(cwd, `${out}.csv`), 'utf8')).replaceAll(remote, local).split('\n').slice(1, -1),
    evaluated: hasLabels ? JSON.parse((await evaluate()).stdout) : null,
  };
}

describe('inference', { skip: typeof server === 'string' && server }, () => {
  for (const [names, hasLabels] of [
    [['clips/clap/a.mp4', 'clips/wave/b.mp4'], false],
    [['clips'], true],
    [['paths.csv'], false],
    [['labels.jsonl'], true],
    [['ranges.csv'], false],
    [['labeled-ranges.csv'], true],
    [['shards/{0..1}.tar'], true],
  ] as const) {
    it(`reads ${names.join(' and ')} from a bucket as from a folder`, async () => {
      const results = await resultsOf(local, names, hasLabels);
      const { predicted, nearest, labeled, evaluated, thumbnails } = results;
      assert.deepEqual([predicted.length, nearest.length, labeled.length, thumbnails], [2, 2, 2, 4]);
      assert.equal(evaluated?.count, hasLabels ? 2 : undefined);
      assert.notEqual(predicted[0]?.probability, predicted[1]?.probability);
      assert.ok(nearest.every((query) => query.nearest.length === 1 && Number(query.nearest[0]?.similarity) < 0.99999));
      assert.deepEqual(await resultsOf(remote, names, hasLabels), results);
    });
  }

  it('copies the members of shards to class folders, and labels time ranges in a table', async () => {
    await thaw(`label out ${remote}/shards --to copies`);
    const copies = (await readdir(path.join(cwd, 'copies'), { recursive: true })).filter((name) =>
      name.endsWith('.mp4'),
    );
    assert.deepEqual(
      new Set(await Promise.all(copies.map((name) => readFile(path.join(cwd, 'copies', name))))),
      new Set([a, b]),
    );
    await thaw(`label out ${remote}/ranges.csv --to timed --limit 2`);
    const { count, accuracy } = JSON.parse((await thaw('evaluate out timed.csv --include-seen --json')).stdout);
    assert.deepEqual([count, accuracy], [2, 1]);
  });

  it('predicts a timeline for videos that are much longer than the training clips', async () => {
    for (const root of [local, remote]) {
      const { stdout, stderr } = await thaw(`predict out ${root}/long.mp4 --json`);
      const { moments } = JSON.parse(stdout);
      assert.deepEqual([stderr, moments[0].start, moments.at(-1).end], ['', 0, 30]);
    }
  });

  it('warns once about videos that are much longer than the training clips, and that it embeds as one clip', async () => {
    for (const root of [local, remote]) {
      const { stderr } = await thaw(`embed out ${root}/clips ${root}/long.mp4 ${root}/long.mp4 --out long.npy`);
      assert.match(stderr, /^warning: \S+long\.mp4 lasts 30 s.* 2 s; .*start and end.*\n/);
      assert.equal(stderr.match(/warning/g)?.length, 1);
    }
    assert.equal((await thaw(`predict out ${local}/labeled-ranges.csv`)).stderr, '');
  });

  it('reads no local file that a table in a bucket names', async () => {
    assert.match((await thaw(`predict out ${remote}/outside.csv`, { status: 1 })).stderr, /video\.mp4 does not exist/);
  });

  it('skips archived, denied and deleted objects, but stops if the whole bucket is denied', async (context) => {
    const objects = Object.fromEntries(Array.from({ length: 14 }, (_, i) => [`new/wave/${i}.mp4`, a]));
    let codeOf = (key: string): string | undefined =>
      ({ '1.mp4': 'InvalidObjectState', '2.mp4': 'AccessDenied' })[path.basename(key)];
    const errorOf = (key: string) => codeOf(key) && `<Code>${codeOf(key)}</Code>`;
    const s3 = { endpoint: await smallBucket(context, objects, { ...objects, 'new/wave/gone.mp4': a }, { errorOf }) };
    assert.match((await thaw('predict out s3://data/new --csv f.csv --part 0/1', { s3 })).stderr, /12 predictions/);
    assert.equal(jsonLines(await readFile(path.join(cwd, 'f-00000-of-00001.csv.errors.jsonl'), 'utf8')).length, 3);
    assert.equal(JSON.parse((await thaw('evaluate out s3://data/new --include-seen --json', { s3 })).stdout).count, 12);
    codeOf = () => 'AccessDenied';
    await assert.rejects(thaw('predict out s3://data/new', { s3 }), { code: 'SourceNotFound' });
  });

  it('uploads a large output in parts, and replaces no foreign object with embeddings', async () => {
    const root = bucketRoot('s3://data', '--out', reader);
    const chunks = [randomBytes(uploadPartBytes - 5), randomBytes(99)];
    await writeObject(root, 'large.npy', chunks, '--out');
    const { bytes, etag } = await readRemote(root.fileAt('large.npy'), '--out', { bytesMax: 2 * uploadPartBytes });
    assert.ok(bytes.equals(Buffer.concat(chunks)) && etag?.endsWith('-2"'));
    await assert.rejects(thaw(`embed out ${local}/clips --out s3://data/large.npy`), { code: 'OutputConflict' });
    await writeObject(root, 'foreign.parquet', ['other data'], '--out');
    await assert.rejects(thaw(`embed out ${local}/clips --out s3://data/foreign.parquet`), { code: 'OutputConflict' });
  });

  it('replaces its own embeddings in a bucket', async () => {
    for (const name of ['own.npy', 'own.parquet']) {
      const embed = () => thaw(`embed out ${local}/clips --out s3://data/${name}`);
      await embed();
      await assert.doesNotReject(embed);
    }
  });
});
