// Runs a job whose addresses carry a secret and whose samples have telling names, and looks for both in its outputs.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmod, cp, mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { after, it } from 'node:test';
import { readSweepRecord } from '../../cli/sweep/sweep-folder.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { serveHttp } from '../support/loopback-server.ts';
import { ownCache } from '../support/own-cache.ts';
import { killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';

const [secret, sampleName] = ['canary-secret', 'canary-name'];
const cwd = await temporaryFolder({ after });
const at = (...names: string[]): string => path.join(cwd, ...names);
const tracked: string[] = [];
const address = await serveHttp({ after }, async (request, response) => {
  const { pathname, search } = new URL(request.url ?? '', 'http://host');
  if (pathname.startsWith('/api/')) {
    tracked.push(`${request.url} ${await text(request)}`);
    const info = { run_id: 'a', artifact_uri: 'mlflow-artifacts:/1/a/artifacts' };
    return void response.end(JSON.stringify({ experiment: { experiment_id: '1' }, run: { info } }));
  }
  if (!pathname.endsWith('.png') && search !== `?sig=${secret}`) return void response.writeHead(403).end();
  await readFile(at(pathname)).then(
    (bytes) => response.end(bytes),
    () => response.writeHead(404).end(),
  );
});
const url = `http://${address}`;
const sources = {
  model: { source: `${url}/model/model.json?sig=${secret}` },
  data: { source: `${url}/table.csv?sig=${secret}` },
};
await writeTinyJob(cwd, { images: { perClass: 20 }, changes: { spec: sources } });
const rows = [];
for (const label of await readdir(at('images'))) {
  for (const name of await readdir(at('images', label))) {
    rows.push(`images/${label}/${sampleName}-${name},${label}\n`);
    await rename(at('images', label, name), at('images', label, `${sampleName}-${name}`));
  }
}
await writeFile(at('images', 'circle', `${sampleName}-000.png`), 'corrupt');
await writeFile(at('table.csv'), `path,label\n${rows.join('')}`);
const options = { cwd, isolated: true, env: { MLFLOW_TRACKING_URI: url.replace('//', `//me:${secret}@`) } };
const run = await runThaw(['run', 'job.yaml'], options);
const predict = (model: string) => thawOutput(['predict', model, 'images/square', '--json'], options);

async function filesWith(word: string, folder: string): Promise<string[]> {
  const found = [];
  for (const name of await readdir(folder, { recursive: true }))
    if ((await readFile(path.join(folder, name)).catch(() => '')).includes(word)) found.push(name);
  return found;
}

it('the secret is only in the job file that a resume needs', async () => {
  assert.equal(run.status, 0, run.said);
  assert.deepEqual(await filesWith(secret, at('out')), ['.thaw/given-job.json']);
  assert.match(tracked.join(), /table\.csv/);
  const printed = [run.stdout, run.stderr, ...tracked];
  for (const line of ['plan job.yaml --explain', 'plan job.yaml --json', 'validate job.yaml', 'status out']) {
    const { stdout, stderr } = await runThaw(line.split(' '), options);
    printed.push(stdout, stderr);
  }
  assert.deepEqual(
    printed.filter((one) => one.includes(secret)),
    [],
  );
});

it('MLflow gets the model card and the figures, without samples, their names or local paths', () => {
  const uploads = tracked.filter((one) => one.includes('/mlflow-artifacts/artifacts/'));
  assert.match(uploads.join(), /model-card\.md # .*figures\.html .*Confusion matrix.*<svg/s);
  for (const word of [sampleName, cwd, 'data:image']) assert.ok(!uploads.join().includes(word), word);
});

it('other users cannot enter the output folder', async () => assert.equal((await stat(at('out'))).mode & 0o77, 0));

it('another user can read no output and no cached sample', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async () => {
  const cache = await ownCache(at('cache'));
  for (const folder of [cwd, cache]) await chmod(folder, 0o755);
  await thawOutput(['run', 'job.yaml', '--out', 'second'], { cwd, isolated: true, env: { THAW_CACHE: cache } });
  const readable = (...names: string[]) =>
    spawnSync('find', [...names, '-type', 'f', '-readable'], { cwd, uid: 65534, gid: 65534, encoding: 'utf8' }).stdout;
  assert.equal(readable('job.yaml'), 'job.yaml\n');
  assert.equal(readable('second'), '');
  const folders = new Set(readable('cache').match(/(?<=^cache\/)[^/]+/gm));
  assert.deepEqual(
    [...folders].filter((name) => !['compiled', 'proofs', 'lookalikes'].includes(name)),
    [],
  );
});

it('a sweep over signed URLs has the secret only in its job files', async () => {
  const sweep = { kind: 'FineTuneSweep', spec: { job: 'job.yaml', parameters: { 'train.l2': { values: [0, 0.1] } } } };
  await writeFile(at('sweep.yaml'), JSON.stringify(sweep));
  const { status, said } = await runThaw(['run', 'sweep.yaml', '--out', 'swept'], options);
  assert.equal(status, 0, said);
  assert.ok(![said, ...tracked].join().includes(secret));
  const shared = (await filesWith(secret, at('swept'))).filter((name) => !name.includes('.thaw/'));
  assert.deepEqual(shared.sort(), ['best.yaml', 'trials/001.yaml', 'trials/002.yaml']);
  assert.match(JSON.stringify(await readSweepRecord(at('swept'))), new RegExp(secret));
});

it('the model folder and the card have no sample names or local paths, and are all that prediction needs', async () => {
  await mkdir(at('given'));
  for (const name of ['model', 'README.md']) await cp(at('out', name), at('given', name), { recursive: true });
  assert.notDeepEqual(await filesWith(sampleName, at('out')), []);
  for (const word of [sampleName, cwd]) assert.deepEqual(await filesWith(word, at('given')), []);
  const expected = await predict('out');
  for (const model of ['given', 'given/model']) assert.equal(await predict(model), expected);
});

it('--overwrite keeps the earlier model until the new run has succeeded', async () => {
  const expected = await predict('out');
  const killed = await startThaw(['run', 'job.yaml', '--overwrite', '--json', '--set', 'train.seed=8'], options);
  await until(killed, () => killed.stdout().includes('jobStarted'));
  await killAll(killed);
  assert.match((await runThaw(['predict', 'out', 'images/square'], options)).stderr, /out\/previous-model/);
  assert.equal(await predict('out/previous-model'), expected);
  await thawOutput(['run', '--resume', 'out'], options);
  assert.ok(!(await readdir(at('out'))).includes('previous-model'));
});
