import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { resultFiles } from '../result-files.ts';
import { ownSweepFiles } from '../sweep-files.ts';
import { claimOutput, readJobMarker, reclaimOutput, removeStates, stateOf, writeJobMarker } from './claim-folder.ts';
import { readRunAddress, writeRunAddress } from './run-address.ts';

let folder = '';
let out = '';
const claim = { uid: '01A', name: 'digits', jobDigest: 'sha256:a', overwrite: false };

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-out-'));
  out = path.join(folder, 'deep', 'out');
});
afterEach(() => rm(folder, { recursive: true, force: true }));

it('claiming a new output folder creates it and records which job and process own it', async () => {
  await claimOutput(out, claim);
  const mark = await readJobMarker(resultFiles(out).jobMark);
  assert.deepEqual([mark?.jobDigest, mark?.pid, mark?.state], ['sha256:a', process.pid, 'Running']);
});

it("claimOutput rejects another job's folder unless overwrite is set", async () => {
  await claimOutput(out, claim);
  const other = { ...claim, name: 'cats', jobDigest: 'sha256:b' };
  await assert.rejects(claimOutput(out, other), {
    message: /another job: found "digits" \(sha256:a\), expected "cats" \(sha256:b\)/,
  });
  await claimOutput(out, { ...other, overwrite: true });
});

it('claimOutput rejects the folder of a job with the same name if the job file has changed', async () => {
  await claimOutput(out, claim);
  await assert.rejects(claimOutput(out, { ...claim, jobDigest: 'sha256:b' }), {
    data: { out, found: 'sha256:a', wanted: 'sha256:b' },
    message: /"digits" .*job file.*\(sha256:a, now sha256:b\).*--out/,
  });
});

it('claimOutput rejects a finished run of the same job', async () => {
  await claimOutput(out, claim);
  await writeJobMarker(out, { ...claim, pid: null, state: 'Succeeded' });
  await assert.rejects(claimOutput(out, claim), {
    code: 'OutputConflict',
    message: /\bfinished run/,
  });
});

it('claimOutput rejects an unfinished run of the same job, and suggests --resume and --overwrite', async () => {
  await claimOutput(out, claim);
  await writeJobMarker(out, { ...claim, pid: null, state: 'Failed' });
  await writeFile(resultFiles(out).events, 'old\n');
  await assert.rejects(claimOutput(out, { ...claim, uid: '01B' }), {
    code: 'OutputConflict',
    message: /unfinished run.*`thaw run --resume .*out`.*--overwrite/,
  });
  await claimOutput(out, { ...claim, uid: '01B', overwrite: true });
  assert.deepEqual(await readdir(out), ['.thaw']);
});

it('overwriting a run deletes its result files, but keeps its model until the new run has succeeded', async () => {
  await claimOutput(out, claim);
  // Trackers know by the uid what is theirs, and remove the rest themselves.
  const { modelFolder, jobMark, blobs, tensorboard, mlflow, dataset, previousModel, ...files } = resultFiles(out);
  for (const file of [...Object.values(files), ...ownSweepFiles(out)]) {
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, 'old');
  }
  await claimOutput(out, { ...claim, uid: '01B', overwrite: true });
  await claimOutput(out, { ...claim, uid: '01C', overwrite: true });
  const kept = resultFiles(previousModel);
  for (const file of [kept.report, kept.graph, kept.labels]) assert.equal(await readFile(file, 'utf8'), 'old');
  await writeJobMarker(out, { ...claim, pid: null, state: 'Succeeded' });
  const left = await readdir(out, { recursive: true });
  // The review table does not have the contents that Thaw wrote, so it is the user's.
  assert.deepEqual(left.sort(), ['.thaw', '.thaw/blobs', '.thaw/job.json', 'label-review.csv']);
});

it("a user's own previous-model folder survives a successful run and --overwrite", async () => {
  await claimOutput(out, claim);
  const { report } = resultFiles(resultFiles(out).previousModel);
  await mkdir(path.dirname(report));
  await writeFile(report, 'mine');
  await writeJobMarker(out, { ...claim, pid: null, state: 'Succeeded' });
  await assert.rejects(claimOutput(out, { ...claim, uid: '01B', overwrite: true }), { code: 'OutputConflict' });
  assert.equal(await readFile(report, 'utf8'), 'mine');
});

it('claimOutput deletes the stale coordinator address file that a killed run left behind', async () => {
  await claimOutput(out, claim);
  await writeRunAddress(out, { address: '127.0.0.1:1', pid: 1, uid: claim.uid });
  await writeJobMarker(out, { ...claim, pid: null, state: 'Failed' });
  assert.equal((await reclaimOutput(out)).uid, claim.uid);
  await claimOutput(out, { ...claim, uid: '01B' });
  assert.equal(await readRunAddress(out), null);
});

it('claimOutput accepts a folder whose failed run logged no events', async () => {
  await claimOutput(out, claim);
  await writeJobMarker(out, { ...claim, pid: null, state: 'Failed' });
  await writeFile(resultFiles(out).events, '');
  await claimOutput(out, { ...claim, uid: '01B' });
  assert.equal((await readJobMarker(resultFiles(out).jobMark))?.uid, '01B');
});

it('resuming a stopped run deletes only the temporary files in the output folder', async () => {
  await claimOutput(out, claim);
  const { events, blobs, jobMark } = resultFiles(out);
  await writeJobMarker(out, { ...claim, pid: null, state: 'Cancelled' });
  await writeFile(events, 'old\n');
  for (const name of ['sha256-a', 'incoming.1.part']) await writeFile(path.join(blobs, name), 'x');
  assert.equal((await reclaimOutput(out)).uid, claim.uid);
  assert.deepEqual(await readdir(blobs), ['sha256-a']);
  assert.equal(await readFile(events, 'utf8'), 'old\n');
  assert.deepEqual(await readJobMarker(jobMark).then((mark) => [mark?.pid, mark?.state]), [process.pid, 'Running']);
});

it('a run can be resumed even if an unrelated process has reused its PID', async () => {
  await claimOutput(out, claim);
  await writeJobMarker(out, { ...claim, pid: process.ppid, process: 'an earlier boot 17', state: 'Running' });
  assert.equal((await reclaimOutput(out)).uid, claim.uid);
});

for (const { what, mark, message } of [
  { what: 'a finished run', mark: { pid: null, state: 'Succeeded' }, message: /is finished.*report\.json/ },
  { what: 'a folder in use by a running process', mark: { pid: process.ppid, state: 'Running' }, message: /in use/ },
  { what: 'a folder without a run', mark: null, message: /no run to resume/ },
]) {
  it(`resuming rejects ${what}`, async () => {
    if (mark) {
      await claimOutput(out, claim);
      await writeJobMarker(out, { ...claim, ...mark });
    }
    await assert.rejects(reclaimOutput(out), { code: 'OutputConflict', message });
  });
}

it('claimOutput rejects a folder in use by a running process, even with overwrite', async () => {
  await claimOutput(out, claim);
  await writeJobMarker(out, { ...claim, pid: process.ppid, state: 'Running' });
  const message = new RegExp(`in use.*"digits" \\(process ${process.ppid}\\)`);
  await assert.rejects(claimOutput(out, { ...claim, overwrite: true }), { code: 'OutputConflict', message });
});

it('only one of two concurrent runs can claim an output folder', async () => {
  const claims = [
    { ...claim, uid: '01A' },
    { ...claim, uid: '01B', name: 'cats', jobDigest: 'sha256:b' },
  ];
  const results = await Promise.allSettled(claims.map((one) => claimOutput(out, one)));
  const winner = results.findIndex(({ status }) => status === 'fulfilled');
  assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  const refusal = results.find((result) => result.status === 'rejected');
  assert.equal(refusal?.reason.code, 'OutputConflict');
  assert.equal((await readJobMarker(resultFiles(out).jobMark))?.uid, claims[winner]?.uid);
});

it('claimOutput rejects a folder with unrelated files, and writes nothing into it', async () => {
  await mkdir(out, { recursive: true });
  await writeFile(path.join(out, 'thesis.tex'), 'x');
  await assert.rejects(claimOutput(out, { ...claim, overwrite: true }), { message: /"thesis\.tex"/ });
  assert.deepEqual(await readdir(out), ['thesis.tex']);
});

it('claimOutput fails with StorageFailed if the folder cannot be created', async () => {
  await mkdir(folder, { recursive: true });
  await writeFile(path.join(folder, 'deep'), 'a file');
  await assert.rejects(claimOutput(out, claim), { code: 'StorageFailed', message: /is a file/ });
});

it('a run counts as stopped if its process exited without an outcome', async () => {
  await claimOutput(out, claim);
  const mark = await readJobMarker(resultFiles(out).jobMark);
  assert.ok(mark);
  assert.equal(stateOf(mark), 'Running');
  assert.equal(stateOf({ ...mark, process: 'an earlier process with this number' }), 'Stopped');
  assert.equal(stateOf({ ...mark, pid: null, state: 'Failed' }), 'Failed');
});

it("deleting a run's checkpoint data is idempotent, and keeps the record of which job owns the folder", async () => {
  await claimOutput(out, claim);
  await writeFile(path.join(resultFiles(out).blobs, 'sha256-a'), 'x');
  await removeStates(out);
  await removeStates(out);
  assert.deepEqual((await readdir(out, { recursive: true })).sort(), ['.thaw', '.thaw/job.json']);
});

it('an output folder with metadata of an unknown version is rejected, even with overwrite', async () => {
  await claimOutput(out, claim);
  const { jobMark } = resultFiles(out);
  await writeFile(jobMark, '{"version":2}');
  const message = new RegExp(`^${jobMark} .*version 2;.*version 1$`);
  await assert.rejects(claimOutput(out, { ...claim, overwrite: true }), { code: 'VersionUnknown', message });
  assert.deepEqual([await readJobMarker(resultFiles(jobMark).jobMark), await readRunAddress(jobMark)], [null, null]);
});

it('overwriting an output folder deletes the stored blobs only if the job has changed', async () => {
  await claimOutput(out, claim);
  const { blobs } = resultFiles(out);
  await writeFile(path.join(blobs, 'sha256-a'), 'x');
  for (const [jobDigest, left] of [
    ['sha256:a', ['sha256-a']],
    ['sha256:b', []],
  ] as const) {
    await claimOutput(out, { ...claim, jobDigest, overwrite: true });
    assert.deepEqual(await readdir(blobs), left);
  }
});
