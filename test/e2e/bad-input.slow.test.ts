// User errors that are detected only during a run, and their messages.

import assert from 'node:assert/strict';
import { access, chmod, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { mountSmallDisk } from '../support/small-disk.ts';
import { eventsOf, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';

const endless = { name: 'head', trainable: ['head/**'], epochs: 100_000 };

const root = await temporaryFolder({ after });

describe('thaw run with bad input', { skip: await skipWithoutEngine() }, () => {
  let folders = 0;
  /** Contains the finished run of the first test. */
  let finishedFolder = '';

  async function aFolder(changes: Fields): Promise<string> {
    folders += 1;
    const folder = path.join(root, `case-${folders}`);
    await writeTinyJob(folder, { changes });
    return folder;
  }

  it('unreadable or truncated images are skipped and listed in the report', async () => {
    const folder = await aFolder({ spec: { data: { maxBadSamples: 0.1 } } });
    finishedFolder = folder;
    await corruptImages(folder, 2);
    const stdout = await thawOutput(['run', 'job.yaml'], { cwd: folder });
    assert.match(stdout, /2 unreadable samples skipped/);
    const report = await reportIn(folder, 'out');
    assert.equal(
      Object.values(report.badSamples.counts).reduce((sum, count) => sum + count, 0),
      2,
    );
    assert.deepEqual(report.badSamples.listed.map(({ id }) => id).sort(), ['circle/000.png', 'circle/001.png']);
  });

  it('a class that is mostly unreadable fails the run within the limit of each split', async () => {
    const folder = await aFolder({ spec: { data: { maxBadSamples: 0.5 } } });
    await corruptImages(folder, 30);
    const { status, stderr } = await runThaw(['run', 'job.yaml'], { cwd: folder });
    assert.equal(status, 1);
    assert.match(stderr, /error \[TooManyBadSamples\] \d+ of \d+ training samples of the class "circle"/);
  });

  it('too many unreadable images fail the run with an error that lists the files', async () => {
    const folder = await aFolder({});
    await corruptImages(folder, 12);
    const { status, stderr } = await runThaw(['run', 'job.yaml'], { cwd: folder });
    assert.equal(status, 1);
    assert.match(
      stderr,
      /error \[TooManyBadSamples\] \d+ of \d+ train samples are unreadable; data\.maxBadSamples allows 5:\n\s+circle\/\d+\.png: /,
    );
    assert.match(stderr, /No model was written/);
  });

  it('a learning rate that causes NaN is reported with stage, step and tensor', async () => {
    const folder = await aFolder({
      spec: {
        train: {
          optimizer: { adam: undefined, sgd: { learningRate: 1e38 } },
          schedule: { stages: [{ name: 'hot', trainable: ['head/**'], epochs: 3 }] },
        },
      },
    });
    const { status, stdout, stderr } = await runThaw(['run', 'job.yaml', '--json'], { cwd: folder });
    assert.equal(status, 1);
    const failed = eventsOf(stdout).find(({ kind }) => kind === 'jobFailed');
    assert.equal(failed?.code, 'NonFinite', stderr);
    assert.match(String(failed?.message), /stage "hot", step \d+: .*NaN or infinity in .*head\/\S+/);
    assert.deepEqual([failed?.stage, typeof failed?.step], [0, 'number']);
    assert.match(String(failed?.tensor), /^head\//);
  });

  it('an output folder that is already used by another job or run is rejected', async () => {
    const folder = finishedFolder;
    const run = (...args: string[]) => runThaw(['run', ...args], { cwd: folder });

    assert.match(
      oneLine((await run('job.yaml')).stderr),
      /\[OutputConflict\] .*out .*finished run of this job.*--overwrite/,
    );
    await writeFile(
      path.join(folder, 'other.yaml'),
      aTinyJob({ metadata: { name: 'other' }, spec: { train: { seed: 8 } } }),
    );
    const other = await run('other.yaml');
    assert.match(oneLine(other.stderr), /\[OutputConflict\] .*out .*another job: found "tiny" .* expected "other"/);
    await access(resultFiles(path.join(folder, 'out')).report);
    await writeFile(
      path.join(folder, 'long.yaml'),
      aTinyJob({ spec: { data: { maxBadSamples: 0.1 }, train: { schedule: { stages: [endless] } } } }),
    );
    const long = await startThaw(['run', 'long.yaml', '--overwrite', '--json'], { cwd: folder });
    await until(long, () => eventsOf(long.stdout()).find(({ kind }) => kind === 'epochEvaluated'));
    const second = await run('job.yaml', '--overwrite');
    assert.match(oneLine(second.stderr), /\[OutputConflict\] .*out is in use by another run of "tiny" \(process \d+\)/);
    long.kill('SIGINT');
    assert.equal((await long.ended).status, 130);
  });

  it('an output folder without write permission is reported', {
    skip: process.getuid?.() === 0 ? false : 'needs root to run as another user',
  }, async () => {
    const folder = await aFolder({});
    await chmod(folder, 0o755);
    await chmod(root, 0o755);
    const { status, stderr } = await runThaw(['run', 'job.yaml'], { cwd: folder, user: 65534 });
    assert.equal(status, 1);
    assert.match(oneLine(stderr), /\[StorageFailed\] .*failed at .*out.*: permission denied; .*write access/);
  });

  it('a full disk and a read-only disk are reported as StorageFailed', async (context) => {
    const folder = await aFolder({});
    const disk = await mountSmallDisk(path.join(folder, 'disk'), 1);
    if (!disk) return context.skip('this user may not mount a tmpfs');
    try {
      await writeFile(path.join(folder, 'disk', 'ballast'), Buffer.alloc(900_000));
      const full = await runThaw(['run', 'job.yaml', '--out', 'disk/out'], { cwd: folder });
      assert.equal(full.status, 1);
      assert.match(oneLine(full.stderr), /error \[StorageFailed\] .*: no space is left on the device; free some space/);
      await disk.makeReadOnly();
      const locked = await runThaw(['run', 'job.yaml', '--out', 'disk/new'], { cwd: folder });
      assert.equal(locked.status, 1);
      assert.match(oneLine(locked.stderr), /error \[StorageFailed\] .*the file system is read-only/);
    } finally {
      await disk.unmount();
    }
  });
});

/** Replaces the first image with text and truncates the others. */
async function corruptImages(folder: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const file = path.join(folder, 'images', 'circle', `${String(i).padStart(3, '0')}.png`);
    if (i === 0) await writeFile(file, 'not an image');
    else await truncate(file, 200);
  }
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}
