import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { logsCommand } from '../commands/logs.ts';
import type { TimedLine } from '../logs/log-files.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { FinalOutput, fakeKubectl, type KubectlResponses, workspaceResponses } from '../testing/fake-kubectl.ts';
import { watchScratch } from '../testing/scratch-folders.ts';
import { withoutPauses } from '../testing/scripted-processes.ts';
import { type ClusterObject, resource } from './cluster-job.ts';
import { printPodLogs } from './logs-on-cluster.ts';
import { followPodLogs, podsOf, readPodLogs } from './pod-logs.ts';
import { aFakeCluster } from './testing/fake-cluster.ts';

const job = 'get finetunejobs.thaw.dev digits';
const pod = (role: string, name: string, restartCount = 0) => ({
  metadata: { name, labels: { 'thaw.dev/role': role } },
  status: { containerStatuses: [{ restartCount }] },
});
const trainer = 'digits-0123a-trainer-6c9f7d-x8z2q';
/** A line of Thaw's log in the form that `kubectl logs --timestamps` prints. */
const line = (time: string, name: string, msg: string): string => {
  const at = `2026-01-05T12:00:${time}Z`;
  return `${at} ${JSON.stringify({ level: 30, time: at, name, msg })}\n`;
};
const pods: KubectlResponses = {
  [`${job} --watch`]: { type: 'ADDED', object: aFineTuneJob() },
  [job]: aFineTuneJob(),
  'get pods': { items: [pod('coordinator', 'digits-0123a-coordinator-5d-abc'), pod('trainer', trainer, 1)] },
  'logs pod/digits-0123a-coordinator': new FinalOutput(line('01.000', 'coordinator', 'ready')),
  [`logs pod/${trainer} --container=trainer --timestamps --previous`]:
    '2026-01-05T12:00:00.500000000Z Segmentation fault\n',
  [`logs pod/${trainer}`]: new FinalOutput(line('00.900', `${trainer}/comms`, 'directive')),
};

async function logs(context: TestContext, script: KubectlResponses, ...args: readonly string[]) {
  const { world } = await aFakeCluster(context, script);
  await logsCommand(world)
    .exitOverride()
    .parseAsync(['digits', '--kube', ...args], { from: 'user' });
  return world.stdoutText();
}

it('thaw logs --kube merges the logs of all pods by time, including previous containers', async (context) => {
  assert.equal(
    await logs(context, pods),
    [
      '2026-01-05 UTC',
      '12:00:00.500 trainer-x8z2q   stderr Segmentation fault',
      '12:00:00.900 trainer-x8z2q/comms info   directive',
      '12:00:01.000 coordinator     info   ready',
      '',
    ].join('\n'),
  );
});

it('thaw logs --trainer shows one trainer, and lists the valid names for an unknown trainer', async (context) => {
  assert.doesNotMatch(await logs(context, pods, '--trainer', 'trainer-x8z2q'), /coordinator/);
  await assert.rejects(logs(context, pods, '--trainer', 'trainer-0'), {
    message: / trainer-0; .*: coordinator, trainer-x8z2q$/,
  });
});

it('thaw logs --follow streams pod logs until the job ends', async (context) => {
  const over = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Trained' }] });
  const script = { ...pods, [`${job} --watch`]: { type: 'MODIFIED', object: over } };
  assert.match(await logs(context, script, '--follow'), /coordinator +info +ready/);
});

it('thaw logs filters out the Kubernetes message "unable to retrieve container logs"', async (context) => {
  const gone = 'unable to retrieve container logs for containerd://0123';
  const over = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Trained' }] });
  const script = {
    ...pods,
    [`${job} --watch`]: { type: 'MODIFIED', object: over },
    'logs pod/digits-0123a-coordinator': new FinalOutput(`${gone}\n${line('01.000', 'coordinator', 'ready')}${gone}`),
  };
  for (const flags of [[], ['--follow']]) {
    const said = await logs(context, script, ...flags);
    // Followed pods may come in another order where one of them is late.
    assert.match(said, /coordinator +info +ready$/m);
    assert.doesNotMatch(said, /unable/);
  }
});

it('thaw logs --follow streams the logs of a running job until Ctrl-C', async (context) => {
  const coordinator = line('01.000', 'coordinator', 'ready');
  const script = { ...pods, 'logs pod/digits-0123a-coordinator': coordinator };
  const { world } = await aFakeCluster(context, script);
  const followed = logsCommand(world).exitOverride().parseAsync(['digits', '--kube', '--follow'], { from: 'user' });
  while (!/coordinator +info +ready/.test(world.stdoutText())) await new Promise((resolve) => setTimeout(resolve, 5));
  process.emit('SIGINT');
  await followed;
  assert.equal(world.status(), 130);
});

/** The messages that are printed where no pod is left. `files`: the logs in the workspace. */
async function keptLogs(context: TestContext, found: ClusterObject | null, files = {}, only?: string) {
  const root = await temporaryFolder(context);
  await writeFiles(`${root}/jobs/team/digits/logs`, files);
  const { kubectl } = fakeKubectl({ ...workspaceResponses, 'get pods': { items: [] } }, root);
  const printed: TimedLine[] = [];
  const world = capturedWorld({ cwd: root, cacheDirectory: root });
  const named = { name: 'digits', resource, kubectl };
  await printPodLogs(world, { named, found }, { follow: false, trainer: only }, (lines) => void printed.push(...lines));
  return printed.map(({ message }) => message);
}

it('thaw logs reads log files from the PVC if the job has no pods or was deleted', async (context) => {
  const entry = (second: number, msg: string) =>
    `${JSON.stringify({ level: 30, time: `2026-01-05T12:00:0${second}Z`, msg })}\n`;
  const files = { 'coordinator.jsonl': entry(2, 'second'), 'trainer-a.jsonl': entry(1, 'first') };
  const left = watchScratch(context);
  assert.deepEqual(await keptLogs(context, null, files), ['first', 'second']);
  assert.deepEqual(await keptLogs(context, aFineTuneJob(), files, 'trainer-a'), ['first']);
  await assert.rejects(keptLogs(context, null, files, 'trainer-b'), {
    message: / trainer-b; .*: coordinator, trainer-a$/,
  });
  assert.deepEqual(left(), []);
});

it('the error for a job without logs names the PVC that was searched', async (context) => {
  await assert.rejects(keptLogs(context, aFineTuneJob({ spec: { workspace: { pvc: 'mine' } } as never })), {
    message: /^digits .*no logs in pvc\/mine$/,
  });
  await assert.rejects(keptLogs(context, { ...aFineTuneJob(), kind: 'FineTuneSweep' } as never), {
    message: /^no trial of digits has pods now; `thaw logs digits-1 --kube -n team` shows/,
  });
});

it("polling a pod's logs shows no line twice", async () => {
  const [first, second] = [line('01.000', 'a', 'first'), line('02.000', 'a', 'second')];
  const { kubectl, calls } = fakeKubectl({ logs: [first, first + second] });
  const followed = followPodLogs(kubectl);
  for (const expected of ['first', 'second']) {
    await followed.catchUp([{ pod: 'a', container: 'trainer', process: 'trainer-a', hasEarlier: false }]);
    assert.deepEqual(
      followed.lines().map(({ message }) => message),
      [expected],
    );
  }
  assert.match(calls[1] ?? '', / --since-time=2026-01-05T12:00:01\.000Z$/);
});

it("thaw logs --follow --trainer streams one trainer's log until the job is deleted", async (context) => {
  withoutPauses(context);
  const over = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Trained' }] });
  for (const found of [aFineTuneJob(), over]) {
    const { kubectl, calls } = fakeKubectl({
      [`${job} --watch`]: { type: 'DELETED' },
      'get pods': { items: [pod('trainer', 'digits-a'), pod('trainer', 'digits-b')] },
      'logs pod/digits-a': line('01.000', 'digits-a', 'of a'),
      'logs pod/digits-b': line('02.000', 'digits-b', 'of b'),
    });
    const printed: string[] = [];
    const print = (lines: readonly TimedLine[]) => void printed.push(...lines.map(({ message }) => message));
    const run = { named: { name: 'digits', resource, kubectl }, found };
    await printPodLogs(
      capturedWorld({ cwd: '/', cacheDirectory: '/' }),
      run,
      { follow: true, trainer: 'trainer-b' },
      print,
    );
    assert.deepEqual([printed, calls.some((call) => call.includes('--watch'))], [['of b'], found !== over]);
  }
});

it("following a pod's logs retries a failed kubectl call without opening duplicate streams", async () => {
  const { kubectl, calls } = fakeKubectl({ logs: [new ThawError('ClusterFailed', 'not started'), ''] });
  const followed = followPodLogs(kubectl);
  for (let i = 0; i < 3; i++) {
    followed.take([{ pod: 'a', container: 'trainer', process: 'trainer-a', hasEarlier: false }]);
    await turn();
  }
  assert.deepEqual(calls, Array(2).fill('logs pod/a --container=trainer --timestamps --follow'));
});

it("log lines from a sweep's pods are labeled with the trial number and the process name", async () => {
  const own = (name: string) => line('01.000', name, 'ready').replace('01.000Z', '09.000Z');
  const { kubectl } = fakeKubectl({ logs: `${own('pod-a/comms')}${own('engine')}2026-01-05T12:00:02Z crashed\n` });
  const lines = await readPodLogs(kubectl, [
    { pod: 'pod-a', container: 'trainer', process: '12/trainer-a', hasEarlier: false },
  ]);
  assert.deepEqual(
    lines.map(({ process, at }) => `${process} ${new Date(at).getUTCSeconds()}`),
    ['12/trainer-a/comms 1', '12/engine 1', '12/trainer-a 2'],
  );
});

it('thaw logs finds no pods to read for a sweep that has no running trial', async () => {
  const sweep = { ...aFineTuneJob({ status: null }), kind: 'FineTuneSweep' } as never;
  assert.deepEqual(await podsOf(fakeKubectl({}).kubectl, sweep), []);
});

it('following several pods loses no log lines of a pod that lags behind the others', async () => {
  const { kubectl } = fakeKubectl({
    'logs pod/a': line('02.000', 'a', 'later'),
    'logs pod/b': line('01.000', 'b', 'earlier'),
  });
  const followed = followPodLogs(kubectl);
  await followed.catchUp(
    ['a', 'b'].map((pod) => ({ pod, container: 'trainer', process: `trainer-${pod}`, hasEarlier: false })),
  );
  assert.deepEqual(
    followed.lines().map(({ process, message }) => `${process} ${message}`),
    ['trainer-b earlier', 'trainer-a later'],
  );
});

it('each preprocessing pod has its own name in the logs', async (context) => {
  const items = ['a', 'b'].map((suffix) => pod('preprocessor', `digits-0123a-preprocessor-5d-${suffix}`));
  const log = new FinalOutput('2026-01-05T12:00:00.500000000Z ready\n');
  const text = await logs(context, { [job]: aFineTuneJob(), 'get pods': { items }, 'logs pod/digits': log });
  assert.deepEqual(text.match(/preprocessor-\w\b/g), ['preprocessor-a', 'preprocessor-b']);
});
