// Job control commands print the same output for local and cluster sweeps.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { FineTuneSweep, FineTuneSweepStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { Command } from 'commander';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { aFakeCluster, fakeCluster } from '../cluster/testing/fake-cluster.ts';
import { cancelCommand, resumeCommand, scaleCommand, suspendCommand } from '../commands/control.ts';
import { logsCommand } from '../commands/logs.ts';
import { resultsCommand } from '../commands/results.ts';
import { statusCommand } from '../commands/status.ts';
import { type SweepRecord, writeSweepRecord } from '../sweep/sweep-folder.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { fakeKubectl, type KubectlResponses } from '../testing/fake-kubectl.ts';
import { withoutPauses } from '../testing/scripted-processes.ts';
import { untilEnded } from './cluster-run.ts';
import { localSweep } from './local-sweep.ts';
import { findRun } from './running-job.ts';

const file = 'kind: FineTuneSweep\nspec:\n  job: tiny.yaml\n  parameters: {train.seed: {values: [1, 2, 3]}}\n';
const standings = [{ epochs: 3, value: 0.924, loss: 0.5 }];
const resource = 'finetunesweeps.thaw.dev';
const progress = ['trials      1/3, 1 trial running', 'best        rates-2, accuracy 92.4 %', '            seed 2'];

async function run(world: CapturedWorld, command: (world: World) => Command, ...args: readonly string[]) {
  await command(world)
    .exitOverride()
    .parseAsync([...args], { from: 'user' });
  return world.stdoutText();
}

/** A sweep in out/rates, whose process is `pid`; null for one that is over. */
async function aLocalSweep(context: TestContext, pid: number | null, state = 'Running') {
  const cwd = await temporaryFolder(context);
  const out = path.join(cwd, 'out', 'rates');
  await writeFiles(cwd, { 'rates.yaml': file, 'tiny.yaml': aTinyJob() });
  await writeJobMarker(out, { uid: '01TEST', name: 'rates', jobDigest: 'sha256:0', pid, state });
  const trial = { places: {}, seconds: 1 };
  await writeSweepRecord(out, {
    text: file,
    fileName: 'rates.yaml',
    set: [],
    baseDir: cwd,
    seconds: 12,
    winner: null,
    named: { text: aTinyJob(), fileName: 'tiny.yaml' },
    shape: { metric: 'accuracy' } as SweepRecord['shape'],
    trials: [
      { ...trial, number: 1, settings: { 'train.seed': 1 }, state: 'running', standings: [] },
      { ...trial, number: 2, settings: { 'train.seed': 2 }, state: 'paused', standings },
    ],
  });
  return { out, world: capturedWorld({ cwd, cacheDirectory: cwd }) };
}

function aClusterSweep(
  type: 'Running' | 'Suspended' | 'Failed',
  status: Partial<FineTuneSweepStatus> = {},
): FineTuneSweep {
  const { metadata, apiVersion } = aFineTuneJob();
  const [condition] =
    aFineTuneJob({ conditions: [{ type, reason: type === 'Failed' ? 'Cancelled' : type }] }).status?.conditions ?? [];
  return {
    apiVersion,
    kind: 'FineTuneSweep',
    metadata: { ...metadata, name: 'rates' },
    spec: { suspend: type === 'Suspended' },
    status: {
      conditions: condition ? [condition] : [],
      observedGeneration: 1,
      state: 'Training',
      startTime: 'then',
      tried: '1/3',
      training: 1,
      best: { job: 'rates-2', figure: 'accuracy 92.4 %', settings: 'seed 2' },
      trials: [
        { number: 1, state: 'running', settings: 'seed 1', standings: [] },
        { number: 2, state: 'paused', settings: 'seed 2', standings },
      ],
      ...status,
    },
  };
}

/** A cluster with a sweep, which becomes `then` when it is watched. */
const cluster = (now: FineTuneSweep, then = now): KubectlResponses => ({
  'get finetunejobs.thaw.dev rates': '',
  [`get ${resource} rates --watch`]: { type: 'MODIFIED', object: then },
  [`get ${resource} rates`]: now,
  patch: now,
});

it('thaw status shows the same progress for a local sweep and a cluster sweep', async (context) => {
  const here = await aLocalSweep(context, process.pid);
  const lines = ['rates training', ...progress, ''].join('\n');
  assert.equal(await run(here.world, statusCommand, 'rates.yaml'), `${lines}output      out/rates\n`);
  const { world } = await aFakeCluster(context, cluster(aClusterSweep('Running')));
  assert.equal(await run(world, statusCommand, 'rates', '--kube'), lines);
});

it("thaw status shows a finished sweep's best trial and its test metrics", async (context) => {
  const { out, world } = await aLocalSweep(context, null, 'Succeeded');
  const record = JSON.parse(await readFile(sweepFiles(out).record, 'utf8'));
  await writeSweepRecord(out, { ...record, winner: 2 });
  const test = { loss: 0.25, accuracy: 0.972, count: 500 };
  const report = { weightsDigest: 'sha256:9', test, seconds: { total: 3 } };
  await writeFiles(sweepFiles(out).trial(2), { 'report.json': JSON.stringify(report) });
  assert.match(
    await run(world, statusCommand, 'out/rates'),
    /^rates succeeded in 12\.0 s\ntrials +1\/3\nbest +rates-2, accuracy 92\.4 %\n +seed 2\ntest +loss 0\.2500, accuracy 97\.2 %, 500 samples\n/,
  );
});

it('thaw logs shows the logs of all trials, prefixed with the trial number', async (context) => {
  const { out, world } = await aLocalSweep(context, null, 'Cancelled');
  for (const number of [1, 2]) {
    const line = { level: 30, time: `2026-01-05T12:00:0${3 - number}.000Z`, name: 'trainer-0', msg: 'ready' };
    const { logs } = resultFiles(sweepFiles(out).trial(number));
    await writeFiles(logs, { 'trainer-0.jsonl': `${JSON.stringify(line)}\n` });
  }
  const said = await run(world, logsCommand, 'out/rates');
  assert.match(said, /12:00:01\.000 2\/trainer-0 +info +ready\n12:00:02\.000 1\/trainer-0 +info +ready\n$/);
  const pod = (role: string, end: string) => ({
    metadata: {
      name: `rates-1-0123a-${role}-6c-${end}`,
      labels: { 'thaw.dev/role': role, 'thaw.dev/job': 'rates-1' },
    },
    status: {},
  });
  const own = JSON.stringify({ level: 30, time: '2026-01-05T12:00:00.600Z', name: 'coordinator', msg: 'ready' });
  const script = {
    ...cluster(aClusterSweep('Running')),
    'get pods --selector=thaw.dev/job in (rates-1),thaw.dev/role': {
      items: [pod('coordinator', 'abcde'), pod('trainer', 'x8z2q')],
    },
    'logs pod/rates-1-0123a-trainer': '2026-01-05T12:00:00.500Z ready\n',
    'logs pod/rates-1-0123a-coordinator': `2026-01-05T12:00:00.600Z ${own}\n`,
  };
  for (const flags of [[], ['--trainer', '1']]) {
    const { world: there } = await aFakeCluster(context, script);
    assert.match(
      await run(there, logsCommand, 'rates', '--kube', ...flags),
      /12:00:00\.500 1\/trainer-x8z2q +\w+ +ready\n12:00:00\.600 1\/coordinator +info +ready\n$/,
    );
  }
});

it('a sweep on a cluster can be suspended and resumed', async (context) => {
  const suspended = await aFakeCluster(context, cluster(aClusterSweep('Running'), aClusterSweep('Suspended')));
  assert.equal(
    await run(suspended.world, suspendCommand, 'rates', '--kube'),
    'rates: suspended; continue with `thaw resume rates --kube`\n',
  );
  const going = aClusterSweep('Suspended');
  const [condition] = going.status?.conditions ?? [];
  const then = aClusterSweep('Running', { conditions: condition ? [{ ...condition, status: 'False' }] : [] });
  const resumed = await aFakeCluster(context, cluster(going, then));
  assert.equal(await run(resumed.world, resumeCommand, 'rates', '--kube'), 'rates: resumed\n');
});

it('thaw cancel stops a local sweep and prints how to resume it', async (context) => {
  const sweeping = spawn(process.execPath, ['-e', 'console.log(1); setInterval(() => undefined, 1000)']);
  context.after(() => sweeping.kill('SIGKILL'));
  await new Promise((resolve) => sweeping.stdout.once('data', resolve));
  const here = await aLocalSweep(context, sweeping.pid as number);
  assert.equal(
    await run(here.world, cancelCommand, 'out/rates'),
    'rates: cancelled; `thaw run --resume out/rates` resumes\n',
  );
  await assert.rejects(run(here.world, cancelCommand, 'out/rates'), {
    code: 'NotRunning',
    message: /out\/rates: .*killed; `thaw run --resume out\/rates`/,
  });
});

describe('cancelling a sweep on a cluster', () => {
  const trials = 'get finetunejobs.thaw.dev --selector=thaw.dev/sweep=rates';
  const ended = aFineTuneJob({ conditions: [{ type: 'Failed', reason: 'Cancelled' }] });
  const ending = (then: FineTuneSweep): KubectlResponses => ({
    [trials]: [{ items: [aFineTuneJob(), ended] }, { items: [ended, ended] }],
    [`get ${resource} rates --ignore`]: [aClusterSweep('Running'), then],
    ...cluster(aClusterSweep('Running'), then),
  });

  it('waits until all its trials have ended', async (context) => {
    const { world, calls } = await aFakeCluster(context, ending(aClusterSweep('Failed')));
    assert.equal(
      await run(world, cancelCommand, 'rates', '--kube'),
      'rates: cancelled; `thaw results rates-2` downloads its logs and events\n',
    );
    const isRequested = calls.filter(({ args }) => args.join(' ').startsWith(trials));
    assert.equal(isRequested.length, 2);
  });

  it('prints "no best trial" if the sweep has not ranked any trial yet', async (context) => {
    const { best: _best, ...status } = aClusterSweep('Failed').status as FineTuneSweepStatus;
    const { world } = await aFakeCluster(context, ending({ ...aClusterSweep('Failed'), status }));
    assert.match(await run(world, cancelCommand, 'rates', '--kube'), /^rates: cancelled; .*no best trial\n$/);
  });
});

it('a sweep is shown as pending until the operator has set its status', async (context) => {
  const { status: _status, ...unseen } = aClusterSweep('Running');
  const { world } = await aFakeCluster(context, cluster(unseen, aClusterSweep('Failed')));
  const [first] = (await run(world, statusCommand, 'rates', '--kube', '--watch')).split('\n');
  assert.equal(first, 'rates pending');
});

describe('a sweep file', () => {
  it('does not have to be complete for thaw status to find its sweep', async (context) => {
    const { world, out } = await aLocalSweep(context, process.pid);
    const text =
      'kind: FineTuneSweep\nspec:\n  job: {task: imageClassification}\n  parameters: {train.seed: {values: [1]}}\n';
    await writeFiles(path.dirname(path.dirname(out)), { 'rates.yaml': text });
    assert.match(await run(world, statusCommand, 'rates.yaml'), /^rates training\n/);
  });

  it("leads thaw status to the sweep's output folder, even if a suffix was added to the folder name", async (context) => {
    const { world, out } = await aLocalSweep(context, process.pid);
    await rename(out, `${out}-b`);
    assert.match(await run(world, statusCommand, 'rates.yaml'), /output +out\/rates-b\n$/);
    await rename(`${out}-b`, path.join(world.cwd, 'elsewhere'));
    await assert.rejects(run(world, statusCommand, 'rates.yaml'), {
      code: 'NotRunning',
      message: /no run in out\/rates; .*--out/,
    });
  });
});

it('thaw logs --trainer selects one trainer or trial of a sweep, and rejects an unknown name', async (context) => {
  const { out, world } = await aLocalSweep(context, null, 'Cancelled');
  for (const number of [1, 2]) {
    const { logs } = resultFiles(sweepFiles(out).trial(number));
    await writeFiles(logs, {
      'trainer-0.jsonl': `{"level":30,"time":"2026-01-05T12:00:00.000Z","msg":"of ${number}"}\n`,
    });
  }
  await assert.rejects(run(world, logsCommand, 'out/rates', '--trainer', 'trainer-0'), {
    code: 'SourceNotFound',
    message: /trainer-0 in out\/rates; .*: 1\/trainer-0, 2\/trainer-0$/,
  });
  assert.match(await run(world, logsCommand, 'out/rates', '--trainer', '2/trainer-0'), /^.*\n.* of 2\n$/);
  assert.match(await run(world, logsCommand, 'out/rates', '--trainer', '1'), / of 2\n.*\n.* of 1\n$/);
});

it('thaw results looks up the best trial when given the name or file of a cluster sweep', async (context) => {
  const trial = { 'get finetunejobs.thaw.dev rates-2': aFineTuneJob({ status: { state: 'Training' } }) };
  const { world, folder } = await aFakeCluster(context, { ...trial, ...cluster(aClusterSweep('Failed')) });
  await writeFiles(folder, { 'rates.yaml': file });
  for (const name of ['rates', 'rates.yaml']) {
    await assert.rejects(run(world, resultsCommand, name), { message: /^rates-2 .*no trained model/ });
  }
  const going = await aFakeCluster(context, cluster(aClusterSweep('Running')));
  await assert.rejects(run(going.world, resultsCommand, 'rates'), { message: /sweep rates .*no trained model/ });
});

it('thaw cancel rejects --reason for a local sweep', async (context) => {
  const { world } = await aLocalSweep(context, null);
  await assert.rejects(run(world, cancelCommand, 'out/rates', '--reason', 'enough'), {
    code: 'NotSupported',
    message: /--reason$/,
  });
});

it('thaw scale and thaw suspend reject a local sweep', async (context) => {
  const { world } = await aLocalSweep(context, process.pid);
  await assert.rejects(run(world, scaleCommand, 'out/rates', '2'), {
    code: 'JobInvalid',
    message: /^rates is a sweep/,
  });
  await assert.rejects(run(world, suspendCommand, 'out/rates'), {
    code: 'NotSupported',
    message: /`thaw cancel out\/rates`.*`thaw run --resume out\/rates`/,
  });
});

it('watching a local sweep shows the resume command when the sweep is cancelled', async (context) => {
  const { out, world } = await aLocalSweep(context, process.pid);
  const found = await findRun(world, 'out/rates');
  const shown: (string | null)[] = [];
  const last = await localSweep(world, found).watch(({ line }) => {
    shown.push(line);
    writeFileSync(resultFiles(out).jobMark, JSON.stringify({ ...found.mark, pid: null, state: 'Cancelled' }));
  });
  assert.deepEqual(shown, ['rates training, 1/3 trials']);
  assert.deepEqual([last?.facts.state, last?.facts.training], ['Cancelled', 0]);
  assert.equal(last?.lines.at(-1)?.at(-1)?.text, '`thaw run --resume out/rates` resumes');
});

it('a command that is given a sweep file targets the sweep, not a cluster job with the same name', async (context) => {
  const { world } = await aLocalSweep(context, null);
  fakeCluster(context, { 'get finetunejobs': aFineTuneJob(), [`get ${resource} rates`]: aClusterSweep('Running') });
  await assert.rejects(run(world, scaleCommand, 'rates.yaml', '2', '--kube'), { message: /^rates is a sweep/ });
});

it('cancelling a cluster sweep waits until it has ended, and fails if it was deleted', async (context) => {
  withoutPauses(context);
  const [running, suspended, ended] = [aClusterSweep('Running'), aClusterSweep('Suspended'), aClusterSweep('Failed')];
  const seen = (...answers: readonly (object | string)[]) => {
    const { kubectl } = fakeKubectl({ [`get ${resource}`]: answers, 'get finetunejobs': { items: [] } });
    return untilEnded({ name: 'rates', resource, kubectl }, running);
  };
  assert.deepEqual(await seen(...Array(9).fill(running), ...Array(6).fill(suspended), ended), ended);
  await assert.rejects(seen(running, ''), { code: 'NotRunning', message: 'the FineTuneSweep rates was deleted' });
});

it('thaw cancel reports a sweep as failed if the sweep fails before the cancellation takes effect', async (context) => {
  const { out, world } = await aLocalSweep(context, process.pid);
  const found = await findRun(world, 'out/rates');
  context.mock.method(process, 'kill', (_pid: number, signal: unknown) => {
    const failed = { ...found.mark, pid: null, state: 'Failed' };
    if (signal === 'SIGINT') writeFileSync(resultFiles(out).jobMark, JSON.stringify(failed));
  });
  assert.equal((await localSweep(world, found).cancel('cancelled by the user'))?.facts.state, 'Failed');
});

it('thaw logs --follow on a sweep waits for a trainer that has not started yet', async (context) => {
  const pauses = withoutPauses(context);
  const { out, world } = await aLocalSweep(context, process.pid);
  const found = await findRun(world, 'out/rates');
  const { logs } = resultFiles(sweepFiles(out).trial(2));
  await writeFiles(logs, { 'coordinator.log': '' });
  const sweep = localSweep(world, found);
  const wanted = { follow: true, trainer: '2/trainer-0' };
  const printed: number[] = [];
  await sweep.logs(wanted, (lines) => {
    appendFileSync(path.join(logs, 'trainer-0.log'), 'more\n');
    if (printed.push(lines.length) === 2)
      writeFileSync(resultFiles(out).jobMark, JSON.stringify({ ...found.mark, pid: null }));
  });
  assert.deepEqual(printed, [0, 1, 1]);
  assert.deepEqual(pauses, [200, 200]);
  await assert.rejects(
    sweep.logs({ ...wanted, trainer: '3' }, () => undefined),
    { code: 'SourceNotFound' },
  );
});

it("a local sweep's JSON status lists trials in the same format as a cluster sweep", async (context) => {
  const { world } = await aLocalSweep(context, process.pid);
  const sweep = localSweep(world, await findRun(world, 'out/rates'));
  const { facts } = await sweep.status();
  const ofCluster = aClusterSweep('Running').status?.trials?.map((trial) => ({ ...trial, seconds: 1 }));
  assert.deepEqual([facts.trials, facts.training], [ofCluster, 1]);
});
