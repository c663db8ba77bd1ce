import assert from 'node:assert/strict';
import { mkdir, readdir, stat, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import yauzl from 'yauzl';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { serveMetrics } from '../debug/testing/metrics-server.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { serveRun } from '../testing/served-run.ts';
import { debugCommand } from './debug.ts';

const secret = 'k3pt-t0-yourself';

async function aWorld(context: TestContext): Promise<CapturedWorld> {
  const folder = await temporaryFolder(context);
  // A bundle includes the doctor's checks, which need no real engines or tools here.
  scriptedModels(context);
  return { ...capturedWorld({ cwd: folder, cacheDirectory: folder }), env: { PATH: folder } };
}

async function bundle(world: CapturedWorld): Promise<Map<string, string>> {
  await debugCommand(world).parseAsync(['bundle', 'out', '-o', 'it.zip'], { from: 'user' });
  const file = path.join(world.cwd, 'it.zip');
  assert.equal((await stat(file)).mode & 0o777, 0o600);
  return entriesOf(file);
}

async function entriesOf(file: string): Promise<Map<string, string>> {
  const archive = await yauzl.openPromise(file);
  const found = new Map<string, string>();
  for await (const entry of archive.eachEntry()) {
    found.set(entry.fileName, await text(await archive.openReadStreamPromise(entry)));
  }
  return found;
}

async function leaveFiles(out: string, metricsAddress: string): Promise<void> {
  const files = resultFiles(out);
  const entry = { id: '1.1', sequence: 1, at: '2026-01-01T00:00:00.000Z' };
  const lines = [
    { ...entry, kind: 'generationStarted', generation: 1 },
    { ...entry, sequence: 2, kind: 'epochTrained' },
    { ...entry, sequence: 3, kind: 'jobFailed', code: 'NonFinite', message: 'NaN' },
  ];
  await mkdir(files.logs, { recursive: true });
  await writeFile(files.events, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  await writeFile(files.token, secret);
  await writeFile(files.givenJob, JSON.stringify({ jobText: `source: https://me:${secret}@host/data\n` }));
  await writeFile(
    path.join(files.logs, 'coordinator.jsonl'),
    `{"msg":"token ${secret}","metricsAddress":"${metricsAddress}"}\n`,
  );
}

it("thaw debug bundle archives a failed run's files without secrets", async (context) => {
  const world = await aWorld(context);
  const out = path.join(world.cwd, 'out');
  const mark = { uid: '01TEST', name: 'digits', jobDigest: 'sha256:0', pid: null, state: 'Failed' };
  await mkdir(path.join(out, '.thaw'), { recursive: true });
  await writeJobMarker(out, mark);
  const hangingUp = await serveMetrics(context);
  await leaveFiles(out, hangingUp);
  await writeFile(path.join(world.cwd, 'elsewhere'), 'not of the run');
  await symlink('../../elsewhere', path.join(out, 'logs', 'trainer-0.jsonl'));
  const files = await bundle(world);
  assert.equal((JSON.parse(files.get('status.json') ?? '') as { code: string }).code, 'NonFinite');
  assert.equal(files.get('job.yaml'), 'source: https://[removed]@host/data\n');
  assert.match(files.get('generations.jsonl') ?? '', /^.*generationStarted.*\n.*jobFailed.*\n$/);
  assert.match(files.get('logs/coordinator.jsonl') ?? '', /"msg":"token \[removed\]/);
  for (const content of files.values()) {
    assert.ok(!content.includes(secret));
    assert.ok(!content.includes('not of the run'));
  }
  const missing = JSON.parse(files.get('missing.json') ?? '') as { file: string; why: string }[];
  const why = new Map(missing.map((one) => [one.file, one.why]));
  assert.match(why.get('report.json') ?? '', /no such file/);
  assert.match(why.get('logs/trainer-0.jsonl') ?? '', /symlink.*not followed/);
  assert.ok(why.get('metrics/coordinator.txt')?.endsWith(`${hangingUp}: fetch failed`));
  assert.match(world.stderrText(), /^skipped report\.json: /m);
  const names = 'doctor.json events.jsonl generations.jsonl job-resolved.json job.yaml logs/coordinator.jsonl';
  assert.equal([...files.keys()].sort().join(' '), `${names} missing.json status.json versions.json`);
  assert.equal(world.stdoutText(), 'it.zip: 9 files\n');
});

it('thaw debug bundle includes the current status of a running job', async (context) => {
  const world = await aWorld(context);
  const { out } = await serveRun(context, world.cwd);
  await leaveFiles(out, await serveMetrics(context));
  const files = await bundle(world);
  const status = JSON.parse(files.get('status.json') ?? '');
  assert.deepEqual([status.running, status.state, status.mark.uid], [true, 'Training', '01TEST']);
  await assert.rejects(bundle(world), { code: 'StorageFailed', message: /it\.zip: .*already exists/ });
  assert.deepEqual((await readdir(world.cwd)).sort(), ['it.zip', 'out']);
});

it("thaw debug bundle truncates a very long job name in the archive's file name", async (context) => {
  const world = await aWorld(context);
  const mark = { uid: '01TEST', name: 'n'.repeat(253), jobDigest: 'sha256:0', pid: null, state: 'Failed' };
  await writeJobMarker(path.join(world.cwd, 'out'), mark);
  const write = (...args: string[]) => debugCommand(world).parseAsync(['bundle', 'out', ...args], { from: 'user' });
  await write();
  assert.deepEqual((await readdir(world.cwd)).sort(), [`${'n'.repeat(200)}-debug.zip`, 'out']);
  await write('-o', 'new/it.zip');
  await assert.rejects(write('-o', 'new/it.zip/a.zip'), { code: 'StorageFailed' });
});
