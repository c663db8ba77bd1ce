// The coordinator process before its job starts: its messages, cancellation, and the state of the claimed folder.

import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { compiledProgram } from '../support/compiled-program.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { jsonLines } from '../support/json-lines.ts';

const run = promisify(execFile);
const main = await compiledProgram('coordinator');

interface Coordinator {
  readonly process: ChildProcess;
  readonly out: string;
  /** The lines of its stdout; the first one is `claimed`. */
  readonly lines: { readonly [field: string]: unknown }[];
  readonly status: Promise<number | null>;
}

const folder = await temporaryFolder({ after });

describe('a coordinator that has not yet connected to its broker', () => {
  const started: ChildProcess[] = [];

  before(async () => {
    await writeTinyJob(folder);
  });
  after(async () => {
    for (const child of started) child.kill('SIGKILL');
  });

  async function aClaimedFolder(name: string): Promise<Coordinator> {
    const out = path.join(folder, name);
    const job = { THAW_JOB_FILE: path.join(folder, 'job.yaml'), THAW_OUT: out };
    const env = { ...process.env, THAW_LAUNCHED: '1', THAW_CACHE: path.join(folder, 'cache'), ...job };
    const child = spawn(process.execPath, [main], { env, stdio: ['pipe', 'pipe', 'ignore'] });
    started.push(child);
    const lines: Coordinator['lines'] = [];
    const status = new Promise<number | null>((resolve) => child.once('close', resolve));
    await new Promise<void>((resolve, reject) => {
      createInterface({ input: child.stdout }).on('line', (line) => {
        lines.push(JSON.parse(line) as Coordinator['lines'][number]);
        resolve();
      });
      void status.then((code) => reject(new Error(`it ended with ${code} before it claimed the folder`)));
    });
    assert.deepEqual(lines, [{ claimed: true }]);
    return { process: child, out, lines, status };
  }

  const ways: readonly { how: string; cancel: (coordinator: Coordinator) => void; reason: string }[] = [
    { how: 'SIGTERM', cancel: ({ process: child }) => void child.kill('SIGTERM'), reason: 'SIGTERM' },
    {
      how: 'the exit of its launcher',
      cancel: ({ process: child }) => child.stdin?.end(),
      reason: 'the launcher exited',
    },
  ];
  for (const { how, cancel, reason } of ways) {
    it(`is cancelled by ${how}, exits with status 130, and marks the output folder as cancelled`, async () => {
      const coordinator = await aClaimedFolder(reason.replaceAll(' ', '-'));
      cancel(coordinator);
      assert.equal(await coordinator.status, 130);
      const message = `cancelled before training started: ${reason}`;
      assert.deepEqual(coordinator.lines.at(-1), { ready: false, code: 'Cancelled', message });
      const mark = await readJobMarker(resultFiles(coordinator.out).jobMark);
      assert.deepEqual([mark?.state, mark?.pid], ['Cancelled', null]);
    });
  }

  it('announces a dataset download on stdout before the download starts', async () => {
    const jobFile = path.join(folder, 'fetching.yaml');
    await writeFile(jobFile, aTinyJob({ spec: { data: { source: 'example:emoji' } } }));
    // Without PATH there is no npm, so the download is announced and then fails.
    const env = { PATH: folder, THAW_JOB_FILE: jobFile, THAW_OUT: folder, THAW_CACHE: path.join(folder, 'cache') };
    const options = { env: { ...env, THAW_NATS_URL: 'nats://nowhere' } };
    const { stdout } = await run(process.execPath, [main], options).catch((failed: { stdout: string }) => failed);
    const [first, last] = jsonLines<Coordinator['lines'][number]>(stdout);
    assert.deepEqual(first, { fetching: 'emoji-datasource-google 16.0.0 from npm for example:emoji' });
    assert.equal(last?.code, 'SourceNotFound');
  });
});
