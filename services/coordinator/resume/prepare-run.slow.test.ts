// A job on a cluster finds the output folder of an earlier job with its name.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { checkpointStore } from '../adapters/checkpoint-store.ts';
import { eventLine } from '../core/state/event-log.ts';
import { storeArtifacts } from '../store-artifacts.ts';
import { JobDriver } from '../testing/builders.ts';
import { checkpointIn } from '../testing/stopped-job.ts';
import { prepareRun, replaceEarlier } from './prepare-run.ts';

const baseDir = await temporaryFolder({ after });
await writeTinyJob(baseDir, { images: { classes: ['circle', 'square'], perClass: 20 } });
const files = (await readdir(path.join(baseDir, 'images'), { recursive: true })).filter((one) => one.endsWith('.png'));
const rows = files.sort().map((file) => `images/${file},${path.dirname(file)}`);
const writeTable = (name: string, lines: readonly string[]) =>
  writeFile(path.join(baseDir, name), ['path,label', ...lines].join('\n'));
const textWith = (train = {}) => aTinyJob({ spec: { data: { source: 'file:labels.csv' }, train } });
const job = { jobText: textWith(), fileName: 'job.yaml', baseDir, cacheDirectory: path.join(baseDir, 'cache') };
let runs = 0;

/** Writes the output folder of a job that has a checkpoint. */
async function anEarlierJob(state = 'Failed') {
  const out = path.join(baseDir, `out${++runs}`);
  await writeTable('labels.csv', rows.slice(1));
  const [prepared, blobs] = [await prepareJob(job), diskBlobStore(resultFiles(out).blobs)];
  const play = new JobDriver(await storeArtifacts(prepared, { blobs })).gather(1).reportAll();
  const stored = { digest: await blobs.put('state'), bytes: 5 };
  await checkpointStore(blobs).keep({ ...checkpointIn(play, 0, [5]), state: stored, at: play.now }, []);
  await writeFile(resultFiles(out).events, play.state.outbox.map((event) => `${eventLine(event)}\n`).join(''));
  await writeJobMarker(out, { uid: 'earlier', name: 'tiny', jobDigest: prepared.jobDigest, pid: null, state });
  await writeSavedJob(out, job, prepared);
  return { ...job, out, takeOver: false, earlierJob: 'continue' } as const;
}

await writeTable('more.csv', rows);

for (const { what, state, table, reason, ...changes } of [
  { what: 'the same job' },
  { what: 'a corrected job', set: ['train.gradientClip.norm=1', 'trainers.replicas=3'] },
  { what: 'a job whose dataset has grown', table: rows },
  {
    what: 'a relabeled job',
    table: rows.with(3, `${rows[3]}`.replace(/circle$/, 'square')),
    reason: /label of .* has changed$/,
  },
  { what: 'a job with a larger dataset', set: ['data=more.csv'], reason: /no longer file:labels\.csv$/ },
  { what: 'a job with another seed', set: ['train.seed=8'], reason: /train\.seed 8; expected 7$/ },
  { what: 'a job without a field', jobText: textWith({ microBatch: undefined }), reason: /microBatch 16; expected 4$/ },
  { what: 'a job that moves to GPUs', set: ['trainers.gpus=1'], reason: /trainers\.gpus/ },
  { what: 'a job with --overwrite', earlierJob: 'overwrite' as const, reason: /overwrite/ },
  { what: 'a complete job', state: 'Succeeded', reason: /complete/ },
]) {
  it(`${what} ${reason ? 'starts over' : 'continues'} when it is applied again`, async () => {
    const options = await anEarlierJob(state);
    if (table) await writeTable('labels.csv', table);
    const { prepared, startsOver } = await prepareRun({ ...options, ...changes }, null);
    assert.ok(existsSync(resultFiles(options.out).blobs), 'a job that is refused later leaves the folder as it is');
    const { earlierJob } = (startsOver ? await replaceEarlier(prepared, options.out, startsOver) : prepared).plan;
    assert.deepEqual([earlierJob?.isResumed, existsSync(`${options.out}.1`)], [!reason, Boolean(reason)]);
    if (reason) assert.match(earlierJob?.notes[0] ?? '', reason);
  });
}

it('a stored format that cannot be read fails the job, instead of starting it over', async () => {
  const options = await anEarlierJob();
  await writeFile(resultFiles(options.out).givenJob, JSON.stringify({ version: 99 }));
  await assert.rejects(prepareRun(options, null), { code: 'VersionUnknown' });
});

it('a job that cannot start leaves the checkpoint to the next attempt', async () => {
  const options = await anEarlierJob();
  await assert.rejects(prepareRun({ ...options, set: ['model.cut=typo'] }, null), /typo/);
  assert.equal((await prepareRun(options, null)).history?.checkpoints.length, 1);
});
