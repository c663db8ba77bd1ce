import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { type S3Environment, s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { writeObject } from '@thaw/fetching/write-object.ts';
import { openEmbedder } from '@thaw/inference/embeddings/embedder.ts';
import { openEmbeddingSet } from '@thaw/inference/embeddings/embedding-files.ts';
import { readLabeledData } from '@thaw/inference/inputs/labeled-data.ts';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { jsonLines } from '../../test/support/json-lines.ts';
import { startSimulatedBucket } from '../../test/support/s3/simulated-bucket.ts';
import { allCommands } from '../program/all-commands.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { watchScratch } from '../testing/scratch-folders.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';

const cwd = await temporaryFolder({ after });
await writeTinyResult(cwd, { images: { perClass: 30 } });
const { width } = await openEmbedder(capturedWorld({ cwd, cacheDirectory: cwd }), 'out', {
  folder: cwd,
  set: [],
  areClips: async () => false,
});

interface Attempt {
  /** Ctrl-C is pressed when the model receives this request. */
  readonly stopAt?: number;
  readonly s3?: S3Environment;
  /** Matches the files that cannot be decoded. */
  readonly corrupt?: RegExp;
}

/** Runs a command with a model whose outputs depend on the file name, and counts the samples that it receives. */
async function thaw(context: TestContext, line: string, { stopAt, s3 = {}, corrupt }: Attempt = {}) {
  let [requests, computed] = [0, 0];
  const outputsOf = async (samples: readonly unknown[], length: number): Promise<Float32Array[]> => {
    if (++requests === stopAt) await new Promise(() => setImmediate(() => process.emit('SIGINT', 'SIGINT')));
    computed += samples.length;
    return samples.map((one) =>
      new Float32Array(length).fill(1 / Number.parseInt(digestOf(String(one)).slice(-5), 16)),
    );
  };
  const failure = (sample: unknown) =>
    corrupt?.test(String(sample)) ? ({ kind: 'unreadable', reason: 'is corrupt' } as const) : null;
  scriptedModels(context, {
    predict: async ({ samples }) => ({
      predictions: (await outputsOf(samples, 3)).map(
        (outputs, i) => failure(samples[i]) ?? { kind: 'predicted', outputs },
      ),
    }),
    embed: async ({ samples }) => ({
      embedded: (await outputsOf(samples, width)).map(
        (vector, i) => failure(samples[i]) ?? { kind: 'embedded', vector, isKept: false },
      ),
    }),
  });
  const world = { ...capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') }), s3 };
  await allCommands(world).parseAsync([...line.split(' '), '--engine', 'cpu'], { from: 'user' });
  return { computed, status: world.status(), stdout: world.stdoutText(), stderr: world.stderrText() };
}

async function emptyBucket(context: TestContext) {
  const bucket = await startSimulatedBucket({ clips: 0, classes: 1, videos: [], clipBytes: 1, latencyMilliseconds: 0 });
  context.after(() => bucket.close());
  return { bucket, s3: s3Environment(bucket.env) };
}

const read = (name: string): Promise<Buffer> => readFile(path.join(cwd, name));

for (const [command, name, files] of [
  ['predict out images --csv', 'a.csv', 1],
  ['embed out images --out', 'a.npy', 3],
] as const) {
  for (const folder of [`resumed-${files}`, 's3://data']) {
    it(`thaw ${command} ${folder}/${name} continues after Ctrl-C, and leaves only its output`, async (context) => {
      const { bucket, s3 } = await emptyBucket(context);
      const left = watchScratch(context);
      // A CSV file in a subfolder has a column with the paths from there.
      const calm = folder.startsWith('s3:') ? name : `calm/${name}`;
      await thaw(context, `${command} ${calm}`);
      assert.equal((await thaw(context, `${command} ${folder}/${name}`, { s3, stopAt: 3 })).status, 130);
      const { computed, status } = await thaw(context, `${command} ${folder}/${name}`, { s3 });
      assert.deepEqual([computed, status, left()], [90 - 64, 0, []]);
      assert.deepEqual(bucket.objects.get(name) ?? (await read(`${folder}/${name}`)), await read(calm));
      const written = bucket.objects.size > 0 ? [...bucket.objects.keys()] : await readdir(path.join(cwd, folder));
      assert.equal(written.filter((file) => file !== '.thaw-outputs').length, files);
    });
  }
}

it('a resumed prediction computes new and changed files and damaged results, and drops deleted files', async (context) => {
  await cp(path.join(cwd, 'images'), path.join(cwd, 'changing'), { recursive: true });
  await thaw(context, 'predict out changing --csv b.csv', { stopAt: 2 });
  await writeFiles(cwd, { 'changing/a.png': 'new', 'changing/circle/003.png': 'changed' });
  await rm(path.join(cwd, 'changing/circle/005.png'));
  const segment = `b.csv.partial/${(await readdir(path.join(cwd, 'b.csv.partial')))[0]}`;
  await writeFile(path.join(cwd, segment), (await read(segment)).subarray(0, -9));
  const { computed, stdout } = await thaw(context, 'predict out changing --csv b.csv --json');
  assert.deepEqual([computed, jsonLines(stdout).length], [90 - 32 + 3, 90]);
  await thaw(context, 'predict out changing --csv c.csv');
  assert.deepEqual(await read('b.csv'), await read('c.csv'));
});

it('a resumed prediction uses no result of another model', async (context) => {
  await cp(path.join(cwd, 'out'), path.join(cwd, 'other'), { recursive: true });
  await thaw(context, 'predict other images --csv d.csv', { stopAt: 2 });
  await writeFile(resultFiles(path.join(cwd, 'other')).labels, '["a", "b", "c"]');
  const { computed, stderr } = await thaw(context, 'predict other images --csv d.csv');
  assert.deepEqual([computed, existsSync(path.join(cwd, 'd.csv.partial'))], [90, false]);
  assert.match(stderr, /^ignoring 32 results/);
});

it('a prediction that release 0.5.0 has begun continues', async (context) => {
  const { name, task, weightsDigest, labels, preprocessing, loss, labelForm } = await openTrainedModel(`${cwd}/out`);
  const model = { name, task, weightsDigest, labels, preprocessing, temperature: 1, loss, labelForm };
  const sample = 'images/circle/000.png';
  const { size, mtimeMs } = await stat(path.join(cwd, sample));
  const common = hash('sha256', JSON.stringify(['0.5.0+18979d79ce', { model }]));
  const key = hash(
    'sha256',
    JSON.stringify([common, sample, `${cwd}/${sample} ${size} ${mtimeMs}`, null, null]),
    'base64url',
  );
  const line = JSON.stringify({ key, result: { name: sample, fields: { label: 'saved' } } });
  await writeFiles(cwd, { 'released.csv.partial/results-0123456789abcdef.jsonl': line });
  await thaw(context, 'predict out images --csv released.csv', { stopAt: 2 });
  const { computed, stderr } = await thaw(context, 'predict out images --csv released.csv');
  assert.equal(computed, 90 - 32 - 1);
  assert.doesNotMatch(stderr, /ignoring/);
  assert.match(String(await read('released.csv')), /000\.png","saved"/);
});

for (const [input, csv, names] of [
  ['odd/new.csv', 'odd/beside.csv', ['./-a.png', './=b.png']],
  ['odd/new.csv', 'far/away/a.csv', ['./-a.png', './=b.png']],
  ['odd', 'odd/inside.csv', ['odd/-a.png', 'odd/=b.png']],
  ['odd/ids.csv', 'by-id.csv', ['one', 'two']],
] as const) {
  it(`the predictions for ${input} in ${csv} keep their names, and can be evaluated`, async (context) => {
    await writeFiles(path.join(cwd, 'odd'), {
      '-a.png': 'a',
      '=b.png': 'b',
      'new.csv': 'path,label,split\n-a.png,,unlabeled\n=b.png,circle,\n,circle,train\n',
      'ids.csv': 'id,path\none,-a.png\ntwo,=b.png\n',
    });
    const { status, stderr } = await thaw(context, `predict out ${input} --csv ${csv}`);
    assert.equal(status, 0, stderr);
    assert.deepEqual(String(await read(csv)).match(/(?<=\n")[^"]+/g), names);
    const { task, labels } = await openTrainedModel(`${cwd}/out`);
    const { files } = await readLabeledData(csv, {
      cwd,
      cacheDirectory: `${cwd}/cache`,
      task,
      labels,
      warn: assert.fail,
    });
    assert.deepEqual(files, [`${cwd}/odd/-a.png`, `${cwd}/odd/=b.png`]);
  });
}

it('the parts of a prediction have every row once, and those of embeddings may be empty', async (context) => {
  const rowsOf = async (name: string) =>
    String(await read(name))
      .split('\n')
      .slice(1, -1);
  await thaw(context, 'predict out images --csv whole.csv');
  const [rows, counts]: [string[], number[]] = [[], []];
  for (const part of [0, 1, 2]) {
    assert.ok((await thaw(context, `predict out images --csv p.csv --part ${part}/3`)).computed > 15);
    rows.push(...(await rowsOf(`p-0000${part}-of-00003.csv`)));
    await thaw(context, `embed out images/circle/000.png --out p.parquet --part ${part}/3`);
    counts.push((await openEmbeddingSet(cwd, `p-0000${part}-of-00003.parquet`)).count);
  }
  assert.deepEqual([rows.sort(), counts.sort()], [await rowsOf('whole.csv'), [0, 0, 1]]);
});

it('a bucket that cannot be written or read fails before any prediction, and one that keeps objects warns', async (context) => {
  const { bucket, s3 } = await emptyBucket(context);
  const line = 'predict out images --csv s3://data/a.csv';
  for (const [deniedMethod, code] of [
    ['PUT', 'StorageFailed'],
    ['GET', 'SourceNotFound'],
  ] as const) {
    bucket.faults = { deniedMethod };
    await assert.rejects(thaw(context, line, { s3, stopAt: 1 }), { code });
    assert.equal(bucket.objects.size, 0);
  }
  bucket.faults = { deniedMethod: 'DELETE' };
  assert.match((await thaw(context, line, { s3 })).stderr, /^90 predictions.*\nwarning: .*s3:DeleteObject/);
});

for (const line of ['predict out images --csv s3://data/g.csv', 'embed out images --out gaps/g.parquet']) {
  it(`a part of thaw ${line} fails above 5% unreadable samples, and computes no result twice`, async (context) => {
    const { bucket, s3 } = await emptyBucket(context);
    const attempts = [];
    for (const corrupt of [/circle.00[0-5]/, /circle.00[0-4]/, /^$/, /^$/]) {
      const { computed, status } = await thaw(context, `${line} --part 0/1`, { s3, corrupt });
      const names = bucket.objects.size > 0 ? [...bucket.objects.keys()] : await readdir(path.join(cwd, 'gaps'));
      attempts.push([computed, status, names.some((name) => name.includes('.partial'))]);
    }
    assert.deepEqual(attempts, [
      [90, 1, true],
      [6, 0, false],
      [5, 0, false],
      [0, 0, false],
    ]);
    const table = bucket.objects.get('g-00000-of-00001.csv');
    const rows = table
      ? String(table).split('\n').length - 2
      : (await openEmbeddingSet(cwd, 'gaps/g-00000-of-00001.parquet')).count;
    assert.equal(rows, 90);
  });
}

it('a prediction with an unreadable sample keeps its results until that sample is read', async (context) => {
  assert.equal((await thaw(context, 'predict out images --csv gap/a.csv', { corrupt: /circle.000/ })).status, 1);
  const { computed, status } = await thaw(context, 'predict out images --csv gap/a.csv');
  assert.deepEqual([computed, status, await readdir(path.join(cwd, 'gap'))], [1, 0, ['.thaw-outputs', 'a.csv']]);
});

it('a model in a bucket continues the results of its local copy', async (context) => {
  const { s3 } = await emptyBucket(context);
  await assert.rejects(thaw(context, 'predict s3://data/m images', { s3 }), { code: 'SourceNotFound' });
  const { report, labels, preprocessing, graph, safetensors } = resultFiles('');
  for (const name of [report, labels, preprocessing, graph, safetensors])
    await writeObject(bucketRoot('s3://data/m', 'test', s3), name, await read(`out/${name}`), 'test');
  for (const line of ['predict out images --csv m.csv', 'embed out images --out m.npy']) {
    await thaw(context, line, { stopAt: 3 });
    assert.equal((await thaw(context, line.replace('out', 's3://data/m/'), { s3 })).computed, 90 - 64);
  }
});

it('predictions replace earlier predictions in an input folder, but no labels', async (context) => {
  const { bucket, s3 } = await emptyBucket(context);
  const files = { 'mixed/a.png': 'image', 'mixed/labels.csv': 'path,label\na.png,circle\n' };
  await writeFiles(cwd, files);
  for (const [name, text] of Object.entries(files))
    await writeObject(bucketRoot('s3://data', 'test', s3), name, [text], 'test');
  for (const folder of ['mixed', 's3://data/mixed']) {
    const predict = (input: string, csv: string) =>
      thaw(context, `predict out ${folder}/${input} --csv ${folder}/${csv}`, { s3 });
    for (const [input, csv] of [
      ['', 'labels.csv'],
      ['labels.csv', 'labels.csv'],
      ['labels.csv', 'a.png'],
    ] as const)
      await assert.rejects(predict(input, csv), { code: 'OutputConflict' });
    for (const _ of [1, 2]) assert.equal((await predict('', 'new.csv')).status, 0);
  }
  assert.equal(bucket.objects.size, 3);
  const corrected = `${bucket.objects.get('mixed/new.csv')}"b.png","square"\n`;
  await writeObject(bucketRoot('s3://data', 'test', s3), 'mixed/new.csv', [corrected], 'test');
  const again = thaw(context, 'predict out s3://data/mixed/ --csv s3://data/mixed/new.csv', { s3 });
  await assert.rejects(again, { code: 'OutputConflict' });
  assert.equal(String(bucket.objects.get('mixed/new.csv')), corrected);
});

it('embeddings do not replace the earlier embeddings that list their samples', async (context) => {
  await thaw(context, 'embed out images/circle/000.png --out own.npy');
  await assert.rejects(thaw(context, 'embed out own.ids.jsonl --out own.npy'), { code: 'OutputConflict' });
});
