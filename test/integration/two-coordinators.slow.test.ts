// Two real coordinator processes of one job: the first is frozen, the second takes over the stale key, and the first
// wakes up. It must exit with the reason and change nothing.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { it, type TestContext } from 'node:test';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { readRunAddress } from '@thaw/results/output-folder/run-address.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { compiledProgram } from '../support/compiled-program.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { natsServerFile, startNatsServer } from '../support/nats-server.ts';

const natsFile = natsServerFile();
const main = await compiledProgram('coordinator');

type Said = Readonly<Record<string, unknown>>;

interface Coordinator {
  readonly process: ChildProcess;
  /** The newest line of its stdout. */
  last(): Said | undefined;
  readonly ready: Promise<void>;
  readonly status: Promise<number | null>;
}

function aCoordinator(context: TestContext, env: NodeJS.ProcessEnv): Coordinator {
  const options = { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'ignore'] as const };
  const child = spawn(process.execPath, [main], { ...options, stdio: [...options.stdio] });
  context.after(() => child.kill('SIGKILL'));
  const lines: Said[] = [];
  const status = new Promise<number | null>((resolve) => child.once('close', resolve));
  const ready = new Promise<void>((resolve, reject) => {
    createInterface({ input: child.stdout as NodeJS.ReadableStream }).on('line', (line) => {
      lines.push(JSON.parse(line) as Said);
      if (lines.at(-1)?.ready) resolve();
    });
    void status.then((code) => reject(new Error(`ended with ${code}: ${JSON.stringify(lines)}`)));
  });
  ready.catch(() => undefined);
  return { process: child, last: () => lines.at(-1), ready, status };
}

it('a stalled coordinator that wakes after a takeover exits, and leaves the job to its successor', {
  skip: natsFile ? false : 'nats-server is missing: run ./thaw doctor',
}, async (context) => {
  const folder = await temporaryFolder(context);
  const nats = await startNatsServer(natsFile as string, ['-js', '-sd', path.join(folder, 'jetstream')]);
  context.after(() => nats.stop());
  await writeTinyJob(folder);
  const out = path.join(folder, 'out');
  const env = { THAW_OUT: out, THAW_NATS_URL: nats.url, THAW_CACHE: path.join(folder, 'cache') };
  const first = aCoordinator(context, { ...env, THAW_JOB_FILE: path.join(folder, 'job.yaml') });
  await first.ready;
  first.process.kill('SIGSTOP');
  const second = aCoordinator(context, { ...env, THAW_JOB_OVERRIDES: JSON.stringify({ takeOver: true }) });
  await second.ready;
  const { pid } = second.process;

  first.process.kill('SIGCONT');
  assert.equal(await first.status, 1);
  const { code, message } = first.last() ?? {};
  assert.equal(code, 'TermSuperseded');
  assert.match(String(message), /^term 2 of coordinator [0-9a-f]{16} .* term 1 of [0-9a-f]{16}$/);
  assert.deepEqual(await readJobMarker(resultFiles(out).jobMark).then((mark) => [mark?.pid, mark?.state]), [
    pid,
    'Running',
  ]);
  assert.equal((await readRunAddress(out))?.pid, pid);

  second.process.kill('SIGTERM');
  assert.equal(await second.status, 130);
  assert.equal((await readJobMarker(resultFiles(out).jobMark))?.state, 'Cancelled');
});
