// Tests how job control commands find a run, and their errors.

import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { type ServiceError, status } from '@grpc/grpc-js';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { type RunAddress, readRunAddress, writeRunAddress } from '@thaw/results/output-folder/run-address.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { scaleCommand } from '../commands/control.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { type ServedOptions, type ServedRun, serveRun } from '../testing/served-run.ts';
import { callCoordinator, connectToRun, findRun } from './running-job.ts';

const job = { uid: '01TEST', name: 'digits', jobDigest: 'sha256:0' };
/** Above the largest Linux PID. */
const nobody = 4_194_305;

async function scale(folder: string, ...args: readonly string[]) {
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  await scaleCommand(world)
    .exitOverride()
    .parseAsync([...args], { from: 'user' });
  return world;
}

interface Refused {
  readonly what: string;
  readonly job: string;
  readonly there?: (folder: string) => Promise<unknown>;
  readonly code: string;
  readonly message: RegExp;
}

const marked = (pid: number | null, state: string) => (folder: string) =>
  writeJobMarker(path.join(folder, 'out'), { ...job, pid, state });
const begun = async (folder: string) => {
  await writeFile(resultFiles(path.join(folder, 'out')).events, '{"kind":"snapshotStored","step":12}\n');
};

const refusals: readonly Refused[] = [
  {
    what: 'a missing path',
    job: 'nowhere',
    code: 'SourceNotFound',
    message: /^nowhere: no such file/,
  },
  {
    what: 'a folder without a run',
    job: 'other',
    there: (folder) => mkdir(path.join(folder, 'other')),
    code: 'NotRunning',
    message: /^found no run in other; expected the output folder of `thaw run`$/,
  },
  {
    what: 'a job whose run is in another folder, or was never started',
    job: 'job.yaml',
    there: (folder) => writeFile(path.join(folder, 'job.yaml'), aTinyJob()),
    code: 'NotRunning',
    message: /no run in out; .*--out/,
  },
  {
    what: 'a run that has succeeded',
    job: 'out',
    there: marked(null, 'Succeeded'),
    code: 'NotRunning',
    message: /^no active run in out: it has succeeded, see out\/report\.html$/,
  },
  {
    what: 'a run that was cancelled',
    job: 'out',
    there: async (folder) => {
      await marked(null, 'Cancelled')(folder);
      await begun(folder);
    },
    code: 'NotRunning',
    message: /in out: it ended as Cancelled; `thaw run --resume out` resumes after step 12$/,
  },
  {
    what: 'a killed run that left a stale address file',
    job: 'out',
    there: async (folder) => {
      await marked(nobody, 'Running')(folder);
      await begun(folder);
      await writeRunAddress(path.join(folder, 'out'), { address: '127.0.0.1:1', pid: nobody, uid: job.uid });
    },
    code: 'NotRunning',
    message: /in out: it was killed; `thaw run --resume out` resumes after step 12$/,
  },
  {
    what: 'a run whose coordinator does not listen yet',
    job: 'out',
    there: marked(process.pid, 'Running'),
    code: 'NotRunning',
    message: new RegExp(`in out: its coordinator \\(process ${process.pid}\\) is starting`),
  },
];

for (const { what, job: given, there, code, message } of refusals) {
  it(`thaw scale rejects ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    await there?.(folder);
    await assert.rejects(scale(folder, given, '2'), { code, message });
  });
}

interface Served {
  readonly what: string;
  readonly options?: ServedOptions;
  readonly change?: (run: ServedRun) => Promise<unknown>;
  readonly code: string;
  readonly message: RegExp;
}

const served: readonly Served[] = [
  {
    what: "another run listens at a killed run's stale address",
    options: { status: { uid: '01OTHER' } },
    code: 'NotRunning',
    message: /^no active run in out: /,
  },
  {
    what: 'the coordinator rejects the trainer count',
    options: { view: { scale: () => 'found 9 trainers; expected 1 to 8' } },
    code: 'JobInvalid',
    message: /^found 9 trainers; expected 1 to 8$/,
  },
  {
    what: 'the coordinator has stopped listening',
    change: ({ close }) => close(),
    code: 'NotRunning',
    message: /^no active run in out: /,
  },
  {
    what: 'the coordinator is reachable but returns no status',
    options: { view: { status: () => assert.fail('too busy') } },
    code: 'CoordinatorLost',
    message: /did not respond/,
  },
  {
    what: "the run's certificates are missing",
    change: async ({ out }) =>
      writeRunAddress(out, { ...((await readRunAddress(out)) as RunAddress), certificates: path.join(out, 'certs') }),
    code: 'SetupMissing',
    message: /out\/certs\/[\w-]+\.pem: .*no such file/,
  },
];

for (const { what, options, change, code, message } of served) {
  it(`thaw scale reports an error if ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    const run = await serveRun(context, folder, options);
    await change?.(run);
    await assert.rejects(scale(folder, 'out', '9'), { code, message });
  });
}

it('thaw scale finds a run by its output folder or by its job file', async (context) => {
  const folder = await temporaryFolder(context);
  const run = await serveRun(context, folder);
  await writeFile(path.join(folder, 'job.yaml'), aTinyJob({ spec: { output: { uri: 'file:out' } } }));
  const said = await scale(folder, 'out', '3');
  const json = await scale(folder, 'job.yaml', '2', '--json');
  assert.equal(said.stdoutText(), 'digits: scaling from 2 trainers to 3\n');
  assert.deepEqual(JSON.parse(json.stdoutText()), { out: run.out, name: 'digits', from: 2, to: 2 });
  assert.deepEqual(run.isRequested, ['scale: 3', 'scale: 2']);
});

it('thaw scale rejects an invalid trainer count', async (context) => {
  const folder = await temporaryFolder(context);
  for (const number of ['0', '-1', 'two', '1.5']) {
    await assert.rejects(scale(folder, 'out', '--', number), { name: 'CommanderError' }, number);
  }
});

it('the CLI gives distinct errors if the coordinator denies access, is unreachable or times out', async () => {
  for (const [failure, code, message] of [
    [status.UNIMPLEMENTED, 'NotSupported', 'why'],
    [status.UNAUTHENTICATED, 'AccessDenied', 'why'],
    [status.PERMISSION_DENIED, 'AccessDenied', 'why'],
    [status.UNAVAILABLE, 'NotRunning', /listening: why$/],
    [status.DEADLINE_EXCEEDED, 'CoordinatorLost', /within 5 s \(why\)/],
  ] as const) {
    await assert.rejects(
      callCoordinator((_options, done) => done({ code: failure, details: 'why' } as ServiceError)),
      { code, message },
    );
  }
});

it('the CLI can connect to a run whose coordinator serves no dashboard', async (context) => {
  const cwd = await temporaryFolder(context);
  const { out } = await serveRun(context, cwd);
  const { page: _page, ...where } = (await readRunAddress(out)) as RunAddress;
  await writeRunAddress(out, where);
  const reached = await connectToRun(await findRun(capturedWorld({ cwd, cacheDirectory: cwd }), 'out'));
  reached?.jobs.close();
  assert.equal(reached?.page, null);
});
