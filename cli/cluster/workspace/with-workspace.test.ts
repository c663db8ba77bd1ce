// A workspace as a command has it, with the real server on a folder at the other end.

import assert from 'node:assert/strict';
import { readFile, utimes } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../../testing/captured-world.ts';
import { fakeKubectl, type KubectlResponses, workspaceResponses } from '../../testing/fake-kubectl.ts';
import { withoutPauses } from '../../testing/scripted-processes.ts';
import type { Workspace } from './open-workspace.ts';
import { withWorkspace } from './with-workspace.ts';
import { podOf } from './workspace-pod.ts';

/** `answers.exec`: what the pod says in place of the server. */
async function aCluster(context: TestContext, answers: KubectlResponses = {}) {
  const root = await temporaryFolder(context);
  const world = capturedWorld({ cwd: root, cacheDirectory: root });
  const { kubectl, calls } = fakeKubectl({ ...workspaceResponses, ...answers }, answers.exec ? undefined : root);
  const use = <T>(work: (workspace: Workspace) => Promise<T>) => withWorkspace(world, kubectl, { claim: 'thaw' }, work);
  const isPodDeleted = (): boolean => /^delete pods thaw-workspace-\w{8} /.test(calls.at(-1) ?? '');
  return { root, world, kubectl, calls, use, isPodDeleted };
}

test('reading a file from the cluster workspace fails for a missing file or a path outside the workspace', async (context) => {
  const { root, use } = await aCluster(context);
  await writeFiles(root, { 'a.txt': 'zwölf\nzeilen', 'b.txt': 'two' });
  assert.deepEqual(await use(async ({ read }) => [await read('a.txt'), await read('b.txt')]), ['zwölf\nzeilen', 'two']);
  for (const [file, code] of [
    ['c.txt', 'SourceNotFound'],
    [`../${path.basename(root)}-2/a.txt`, 'ProtocolViolation'],
  ] as const) {
    await assert.rejects(
      use(({ read }) => read(file)),
      { code },
    );
  }
});

test("downloading a job's output omits its access token and broker passwords", async (context) => {
  const { root, use } = await aCluster(context);
  const own = ['.thaw/token', '.thaw/claim', '.thaw/coordinator.json', '.thaw/broker/passwords.json'];
  const sent = ['.thaw/tokens.txt', 'tensorboard/a', 'report.json'];
  const names = [...own, ...sent, '.thaw/blobs/state'];
  await writeFiles(path.join(root, 'digits'), Object.fromEntries(names.map((name) => [name, name])));
  const here = await temporaryFolder(context);
  const offered = async (withBlobs: boolean): Promise<string[]> => {
    let paths: string[] = [];
    const digests = async (files: readonly { readonly path: string }[]) => {
      paths = files.map((file) => file.path);
      return paths.map(() => null);
    };
    await use(({ download }) => download('digits', withBlobs, { root: here, unfinished: here, digests }));
    return paths;
  };
  assert.deepEqual(await offered(false), sent);
  assert.equal(await readFile(path.join(here, 'tensorboard', 'a'), 'utf8'), 'tensorboard/a');
  assert.deepEqual(await offered(true), ['.thaw/blobs/state', ...sent]);
});

test('job outputs in the cluster workspace are listed newest first', async (context) => {
  const { root, use } = await aCluster(context);
  await writeFiles(root, { 'jobs/notes.txt': '' });
  for (const [name, state, second] of [
    ['a', 'Succeeded', 1],
    ['b', 'Failed', 2],
  ] as const) {
    const out = path.join(root, 'jobs', name);
    await writeJobMarker(out, { uid: name, name, jobDigest: 'sha256:0', pid: null, state });
    await writeFiles(out, { 'report.json': '{"test":{"loss":1,"accuracy":0.75}}' });
    await utimes(resultFiles(out).jobMark, second, second);
  }
  assert.deepEqual(await use(async ({ results }) => [await results('none'), await results('jobs')]), [
    [],
    [
      { name: 'b', state: 'Failed', changedAt: '1970-01-01T00:00:02.000Z' },
      { name: 'a', state: 'Succeeded', changedAt: '1970-01-01T00:00:01.000Z', accuracy: 0.75 },
    ],
  ]);
});

const waitingPod = (reason: string) => ({
  metadata: {},
  status: { containerStatuses: [{ state: { waiting: { reason, message: 'why' } } }] },
});

const refusals: readonly (readonly [string, KubectlResponses, string, RegExp])[] = [
  ['an image of another version', { exec: { version: 2 } }, 'VersionUnknown', /version 2, .* 1;/],
  [
    'an image without the workspace command',
    { exec: new ThawError('ClusterFailed', "kubectl: unknown command 'workspace'") },
    'VersionUnknown',
    /image is older/,
  ],
  [
    'a user without permission to exec into the pod',
    { exec: new ThawError('AccessDenied', 'forbidden') },
    'AccessDenied',
    /^forbidden$/,
  ],
  [
    'a pod that was evicted',
    { 'get pod thaw-workspace': { metadata: {}, status: { phase: 'Failed', reason: 'Evicted', message: 'no room' } } },
    'ClusterFailed',
    /failed to start; Evicted: no room$/,
  ],
  [
    'an image that is not pulled',
    { 'get pod thaw-workspace': waitingPod('ErrImageNeverPull') },
    'ClusterFailed',
    /Pull: why$/,
  ],
  [
    'a container configuration error',
    { 'get pod thaw-workspace': waitingPod('CreateContainerConfigError') },
    'ClusterFailed',
    /Error: why$/,
  ],
  [
    'an invalid image name',
    { 'get pod thaw-workspace': waitingPod('InvalidImageName') },
    'ClusterFailed',
    /failed to start; InvalidImageName: why$/,
  ],
];

for (const [what, answers, code, message] of refusals) {
  test(`the CLI reports an error and deletes its helper pod for PVC access, given ${what}`, async (context) => {
    const { use, isPodDeleted } = await aCluster(context, answers);
    await assert.rejects(
      use(async () => assert.fail('it was opened')),
      { code, message },
    );
    assert.ok(isPodDeleted());
  });
}

test('the CLI prints the reason and keeps waiting while its helper pod is in ImagePullBackOff', async (context) => {
  const pods = [waitingPod('ImagePullBackOff'), workspaceResponses['get pod thaw-workspace']];
  const { use, world } = await aCluster(context, { 'get pod thaw-workspace': pods });
  assert.equal(await use(async ({ namespace }) => namespace), 'team');
  assert.equal(world.stderrText(), 'ImagePullBackOff: why\n');
});

test('reading from a workspace never creates a PersistentVolumeClaim', async (context) => {
  const { use, calls } = await aCluster(context, { 'get persistentvolumeclaims': '' });
  await assert.rejects(
    use(async () => null),
    { code: 'SourceNotFound', message: /PersistentVolumeClaim thaw/ },
  );
  assert.deepEqual(new Set(calls.map((call) => call.split(' ')[0])), new Set(['get']));
});

test('Ctrl-C cancels a workspace operation and deletes the workspace pod', async (context) => {
  const { use, isPodDeleted } = await aCluster(context);
  const endless = use(() => new Promise(() => process.emit('SIGINT', 'SIGINT')));
  await assert.rejects(endless, { code: 'Cancelled', message: /^SIGINT; .*resume/ });
  assert.ok(isPodDeleted());
});

test('waiting for the workspace pod to start times out after ten minutes', async (context) => {
  const { use, world } = await aCluster(context, { 'get pod thaw-workspace': waitingPod('ContainerCreating') });
  const pauses = withoutPauses(context);
  context.mock.method(performance, 'now', () => pauses.length * 300_000);
  const message = /failed to start; starting a pod/;
  await assert.rejects(
    use(async () => null),
    { message },
  );
  assert.deepEqual(pauses, [500, 500, 500]);
  assert.match(world.stderrText(), /^starting a pod.*\n$/);
});

const operator = { data: { image: 'thaw:7', workspaceSize: '5Gi', imagePullSecrets: 'key', architecture: 'arm64' } };
const ofOperator = { imagePullSecrets: ['key'], architecture: 'arm64' };

for (const [what, isThere, image, expected] of [
  ["the operator's image", true, undefined, { ...ofOperator, image: 'thaw:7' }],
  ["a custom image without the operator's settings", true, 'mine', { architecture: null, image: 'mine' }],
  ["a custom image and a new PVC of the operator's size", false, 'mine', { ...ofOperator, image: 'mine' }],
] as const) {
  test(`the workspace pod uses ${what}, and is deleted afterwards`, async (context) => {
    const claim = { metadata: { namespace: 'team' } };
    const { world, kubectl } = await aCluster(context, {
      'get persistentvolumeclaims': isThere ? claim : '\n',
      'get configmap thaw-operator': operator,
      'create --filename=-': claim,
    });
    const [run, start] = [context.mock.method(kubectl, 'run'), context.mock.method(kubectl, 'start')];
    await withWorkspace(world, kubectl, { claim: 'thaw', image, isMade: true }, async () => null);
    const options = run.mock.calls.map((call) => call.arguments[1]);
    const made = options.flatMap((one) => (one?.input ? [JSON.parse(one.input)] : []));
    const pod = made.pop();
    const exec = `exec pod/${pod.metadata.name} --stdin --container=workspace -- thaw workspace serve`;
    assert.equal(start.mock.calls[0]?.arguments[0].join(' '), exec);
    assert.deepEqual(pod, podOf(pod.metadata.name, { namespace: 'team', claim: 'thaw', users: 'thaw', ...expected }));
    assert.deepEqual(
      made.map(({ spec }) => spec.resources.requests.storage),
      isThere ? [] : ['5Gi'],
    );
    assert.deepEqual([start.mock.calls[0]?.result?.input.writableEnded, options.at(-1)], [true, { isLast: true }]);
  });
}

test('deleting a job output on the cluster refuses to remove other folders, such as a dataset', async (context) => {
  const { root, use } = await aCluster(context);
  await writeFiles(root, { 'pets/1.png': 'one' });
  await assert.rejects(
    use(({ deleteResult }) => deleteResult('pets')),
    { message: /pets .*no job output$/ },
  );
  assert.equal(await readFile(path.join(root, 'pets/1.png'), 'utf8'), 'one');
});
