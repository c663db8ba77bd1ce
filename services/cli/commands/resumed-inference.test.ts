import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { type S3Environment, s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { openEmbedder } from '@thaw/inference/embeddings/embedder.ts';
import { openEmbeddingSet } from '@thaw/inference/embeddings/embedding-files.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../../test/support/fixtures/tiny-result.ts';
import { jsonLines } from '../../../test/support/json-lines.ts';
import { startSimulatedBucket } from '../../../test/support/s3/simulated-bucket.ts';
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
}

/** Runs a command with a model whose outputs depend on the file name, and counts the samples that it receives. */
async function thaw(context: TestContext, line: string, { stopAt, s3 = {} }: Attempt = {}) {
  let [requests, computed] = [0, 0];
  const outputsOf = async (samples: readonly unknown[], length: number): Promise<Float32Array[]> => {
    if (++requests === stopAt) await new Promise(() => setImmediate(() => process.emit('SIGINT', 'SIGINT')));
    computed += samples.length;
    return samples.map((one) =>
      new Float32Array(length).fill(1 / Number.parseInt(digestOf(String(one)).slice(-5), 16)),
    );
  };
  scriptedModels(context, {
    predict: async ({ samples }) => ({
      predictions: (await outputsOf(samples, 3)).map((outputs) => ({ kind: 'predicted', outputs })),
    }),
    embed: async ({ samples }) => ({
      embedded: (await outputsOf(samples, width)).map((vector) => ({ kind: 'embedded', vector, isKept: false })),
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
      await thaw(context, `${command} calm/${name}`);
      assert.equal((await thaw(context, `${command} ${folder}/${name}`, { s3, stopAt: 3 })).status, 130);
      const { computed, status } = await thaw(context, `${command} ${folder}/${name}`, { s3 });
      assert.deepEqual([computed, status, left()], [90 - 64, 0, []]);
      assert.deepEqual(bucket.objects.get(name) ?? (await read(`${folder}/${name}`)), await read(`calm/${name}`));
      assert.equal(bucket.objects.size || (await readdir(path.join(cwd, folder))).length, files);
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
