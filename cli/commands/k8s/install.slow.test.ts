import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { gpuNodes, nodeObject } from '@thaw/operator/testing/cloud-nodes.ts';
import { writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { aFakeCluster } from '../../cluster/testing/fake-cluster.ts';
import type { KubectlResponses } from '../../testing/fake-kubectl.ts';
import { k8sCommand } from './k8s.ts';
import type { ClusterObject } from './manifests.ts';

const golden = goldenFile(import.meta.url);

const revision = (number: string) => ({ 'deployment.kubernetes.io/revision': number });
const isOperator = { 'app.kubernetes.io/name': 'thaw-operator' };

interface Status {
  readonly replicas: number;
  readonly updatedReplicas: number;
  readonly availableReplicas: number;
}
const atWork: Status = { replicas: 1, updatedReplicas: 1, availableReplicas: 1 };

function operator({
  namespace = 'thaw-system',
  image = 'registry/thaw:7',
  status = atWork,
  env = [] as object[],
} = {}) {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'thaw-operator', namespace, generation: 2, labels: isOperator, annotations: revision('2') },
    spec: {
      selector: { matchLabels: { app: 'thaw-operator' } },
      template: { spec: { containers: [{ image, env }] } },
    },
    status: { observedGeneration: 2, ...status },
  };
}
const named = (kind: string, name: string, more: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...more,
});
const binding = (namespace: string) =>
  named('ClusterRoleBinding', 'thaw-operator', { subjects: [{ kind: 'ServiceAccount', namespace }] });
const ofCluster = [
  named('CustomResourceDefinition', 'finetunejobs.thaw.dev'),
  named('ClusterRole', 'thaw-operator'),
  named('ClusterRole', 'thaw-jobs-edit'),
];
const yaml = (...objects: readonly object[]) => objects.map((one) => JSON.stringify(one)).join('\n---\n');
const list = (...items: readonly object[]) => ({ kind: 'List', items });
const everything = [named('Namespace', 'thaw-system'), ...ofCluster, binding('thaw-system'), operator()];

const script: KubectlResponses = {
  kustomize: yaml(...everything),
  apply: '',
  'api-resources': 'finetunejobs.thaw.dev\n',
  'get namespace': 'namespace/thaw-system\n',
  'get deployment thaw-operator': operator(),
  'get deployments': list(operator()),
  'get --filename=-': list(binding('thaw-system'), operator()),
  'get finetunejobs.thaw.dev': list({ metadata: { name: 'digits', namespace: 'team' } }),
  'get storageclasses': list({ metadata: { annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } } }),
  'get nodes': list(nodeObject('gpu', gpuNodes.eks)),
  delete: '',
};

async function withCluster(context: TestContext, changes: KubectlResponses = {}) {
  const cluster = await aFakeCluster(context, { ...script, ...changes });
  await mkdir(path.join(cluster.folder, 'ours'));
  await writeFile(path.join(cluster.folder, 'ours', 'kustomization.yaml'), '');
  const run = (...args: readonly string[]) =>
    k8sCommand(cluster.world).exitOverride().parseAsync(args, { from: 'user' });
  const handed = (what: string): string[] => {
    const calls = cluster.calls.filter(({ args }) => args.includes(what));
    return calls.flatMap(({ input }) => (input === '' ? [] : idsIn(input)));
  };
  return { ...cluster, run, handed };
}

/** Runs a command against the default cluster, with some responses overridden. */
async function answered(context: TestContext, changes: KubectlResponses, ...args: string[]) {
  const { folder, world, calls } = await aFakeCluster(context, { ...script, ...changes });
  await writeFiles(folder, { 'kustomization.yaml': '' });
  await k8sCommand(world).parseAsync([...args, '--overlay', '.'], { from: 'user' });
  const inputsOf = (verb: string): string[] =>
    calls.filter((call) => call.args.includes(verb)).flatMap(({ input }) => (input === '' ? [] : input));
  const inputs = { applied: inputsOf('apply'), removed: inputsOf('delete') };
  const deletions = calls.map((call) => call.args).filter(([verb]) => verb === 'delete');
  return {
    world,
    calls,
    inputs,
    applied: inputs.applied.flatMap(idsIn),
    removed: inputs.removed.flatMap(idsIn),
    deletions,
  };
}

const complaint = (stderr: string) => new ThawError('ClusterFailed', stderr);
const forbidden = complaint('Error from server (Forbidden): namespaces is forbidden: User "team"');

function idsIn(input: string): string[] {
  const { items } = JSON.parse(input) as { items: readonly { kind: string; metadata: { name: string } }[] };
  return items.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
}

const own = ['ClusterRoleBinding thaw-operator', 'Deployment thaw-operator'];
/** Objects that are removed with the operator: the installed ones, and the lease that it has made itself. */
const goes = [...own, 'Lease thaw-operator'];
const definition = [
  'CustomResourceDefinition finetunejobs.thaw.dev',
  'ClusterRole thaw-operator',
  'ClusterRole thaw-jobs-edit',
];

it('k8s install applies an overlay, and leaves an existing namespace unchanged', async (context) => {
  const { run, handed, world } = await withCluster(context);
  await run('install', '--overlay', 'ours');
  assert.equal(
    world.stdoutText(),
    'thaw-operator runs in thaw-system, from registry/thaw:7\nnext: thaw run JOB --kube\n',
  );
  assert.deepEqual(handed('apply'), [...definition, ...own]);
  await assert.rejects(run('install', '--overlay', 'nowhere'), {
    code: 'SourceNotFound',
    message: /^found no kustomization\.yaml in nowhere;/,
  });
});

it('k8s install warns if another operator also serves all namespaces', async (context) => {
  const ofTeam = operator({ namespace: 'team', env: [{ name: 'THAW_ONLY_NAMESPACE' }] });
  const others = { 'get deployments': list(operator(), operator({ namespace: 'ops' }), ofTeam) };
  const { world } = await answered(context, others, 'install');
  assert.match(world.stderrText(), /^warning: .* in ops .*all namespaces; .*`thaw k8s uninstall -n ops`.*\n$/);
});

it('k8s install succeeds with warnings on a cluster without storage or GPUs', async (context) => {
  const { world } = await answered(context, { 'get storageclasses': list(), 'get nodes': list() }, 'install');
  golden('install on an empty cluster', world.stderrText());
});

it('k8s install creates a missing namespace, even if the overlay does not define it', async (context) => {
  const { run, handed } = await withCluster(context, { 'get namespace': '' });
  await run('install', '--overlay', 'ours');
  assert.equal(handed('apply')[0], 'Namespace thaw-system');
  const ofTeam = { 'get namespace': '', kustomize: yaml(operator({ namespace: 'team' })) };
  const team = await withCluster(context, ofTeam);
  await team.run('install', '--overlay', 'ours');
  assert.deepEqual(team.handed('apply'), ['Namespace team', 'Deployment thaw-operator']);
});

it('k8s install reports startup errors of the new operator pods, not the old pods, during an upgrade', async (context) => {
  const pod = (reason: string) => ({
    metadata: { name: 'p' },
    status: { containerStatuses: [{ state: { waiting: { reason, message: 'no such image' } } }] },
  });
  const set = (number: string) => ({
    metadata: { annotations: revision(number), labels: { 'pod-template-hash': `hash${number}` } },
  });
  const { run, world, calls } = await withCluster(context, {
    'get deployment thaw-operator': [
      operator({ status: { replicas: 2, updatedReplicas: 1, availableReplicas: 1 } }),
      operator(),
    ],
    'get replicasets': list(set('1'), set('2')),
    'get pods': list(pod('ImagePullBackOff')),
  });
  await run('install', '--overlay', 'ours');
  assert.equal(world.stderrText(), 'thaw-operator: ImagePullBackOff: no such image\n');
  const isRequested = calls.find(({ args }) => args.includes('pods'));
  assert.ok(
    isRequested?.args.includes('--selector=app=thaw-operator,pod-template-hash=hash2'),
    isRequested?.args.join(' '),
  );
});

it('k8s install rejects unpushed images before applying anything, and shows how to push them', async (context) => {
  const { run, handed } = await withCluster(context, {
    kustomize: yaml(...ofCluster, operator({ image: 'thaw' })),
  });
  await assert.rejects(run('install', '--overlay', 'ours'), {
    code: 'SetupMissing',
    message: /"thaw" .*`thaw k8s images build`.*`thaw k8s images push REGISTRY`.*--overlay .*overlays.dev$/,
  });
  assert.deepEqual(handed('apply'), []);
});

it("k8s install -n gives the operator's ClusterRoleBinding a name that is unique to the namespace", async (context) => {
  const { applied } = await answered(context, { kustomize: yaml(binding('ops'), operator()) }, 'install', '-n', 'ops');
  assert.deepEqual(applied, ['ClusterRoleBinding thaw-operator-ops', 'Deployment thaw-operator']);
});

it('k8s install suggests asking an administrator if the user lacks permission to create the CRD', async (context) => {
  const changes = { kustomize: yaml(operator()), 'api-resources': '', apply: forbidden };
  await assert.rejects(answered(context, changes, 'install'), {
    code: 'AccessDenied',
    message: /administrator .*`thaw k8s install --overlay \S+deploy\/k8s\/cluster`/,
  });
});

it('k8s uninstall removes the operator, and keeps namespaces, jobs and the CRD', async (context) => {
  const { removed, world } = await answered(context, {}, 'uninstall');
  assert.deepEqual(removed, goes);
  golden('uninstall with a remaining job', world.stdoutText());
});

it('k8s uninstall keeps a ClusterRoleBinding that belongs to another operator', async (context) => {
  const changes = {
    kustomize: yaml(...ofCluster, binding('ops'), operator({ namespace: 'ops' })),
    'get --filename=-': list(binding('thaw-system'), operator({ namespace: 'ops' })),
  };
  const { removed } = await answered(context, changes, 'uninstall', '-n', 'ops');
  assert.deepEqual(removed, ['Deployment thaw-operator', 'Lease thaw-operator']);
});

it("k8s uninstall --jobs keeps the CRD and other operators' jobs if another operator is installed", async (context) => {
  const gone = async (others: readonly object[]) => {
    const { run, handed, calls } = await withCluster(context, {
      'get deployments': list(operator(), ...others),
      'get --filename=-': [list(binding('thaw-system'), operator()), list(...ofCluster)],
      'get finetunejobs.thaw.dev': list(
        { metadata: { name: 'digits', namespace: 'team' } },
        { metadata: { name: 'theirs', namespace: 'ops' } },
      ),
    });
    await run('uninstall', '--overlay', 'ours', '--jobs');
    const jobs = calls.filter(({ args }) => args[0] === 'delete' && args[1] === 'finetunejobs.thaw.dev');
    return { jobs: jobs.map(({ args }) => args[3]), objects: handed('delete') };
  };
  const key = 'Secret thaw-operator-key';
  assert.deepEqual(await gone([]), { jobs: ['--all-namespaces'], objects: [...goes, ...definition, key] });
  assert.deepEqual(await gone([operator({ namespace: 'ops' })]), {
    jobs: ['--namespace=team'],
    objects: [...goes, key],
  });
});

it("k8s uninstall --jobs of a namespaced operator deletes only that namespace's jobs", async (context) => {
  const ofTeam = operator({ namespace: 'team', env: [{ name: 'THAW_ONLY_NAMESPACE' }] });
  const changes = { kustomize: yaml(ofTeam), 'get --filename=-': list(ofTeam) };
  const { deletions } = await answered(context, changes, 'uninstall', '--jobs');
  assert.deepEqual(
    deletions.map((args) => args[3]),
    ['--namespace=team', undefined],
  );
});

it('k8s uninstall refuses to remove the CRD while any operator or job exists on the cluster', async (context) => {
  const only = { kustomize: yaml(...ofCluster) };
  const used = await withCluster(context, only);
  await assert.rejects(used.run('uninstall', '--overlay', 'ours'), { message: /operator in thaw-system / });
  const held = await withCluster(context, { ...only, 'get deployments': list() });
  await assert.rejects(held.run('uninstall', '--overlay', 'ours'), { message: / 1 FineTuneJob; .*--jobs/ });
  await held.run('uninstall', '--overlay', 'ours', '--jobs');
  assert.deepEqual(held.handed('delete'), definition);
});

const placesOf = (input: string): string[] =>
  (JSON.parse(input).items as { kind: string; metadata: { namespace?: string } }[])
    .filter(({ kind }) => kind.endsWith('Binding'))
    .map(({ kind, metadata }) => `${kind} ${metadata.namespace ?? 'everywhere'}`);
const ofList = operator({ env: [{ name: 'THAW_ONLY_NAMESPACE', value: 'a,b' }] });

for (const [what, installed, args, given, taken] of [
  ['k8s install --for replaces the ClusterRoleBinding with per-namespace RoleBindings', operator(), ['--for', 'a,b'], ['RoleBinding a', 'RoleBinding b'], ['ClusterRoleBinding everywhere']],
  ['k8s install without --for keeps the installed namespace list', ofList, [], ['RoleBinding a', 'RoleBinding b'], []],
  ['a namespace removed from --for loses its RoleBinding', ofList, ['--for', 'b'], ['RoleBinding b'], ['RoleBinding a']],
  ['k8s install --for * restores the ClusterRoleBinding', ofList, ['--for', '*'], ['ClusterRoleBinding everywhere'], ['RoleBinding a', 'RoleBinding b']],
] as const) {
  it(what, async (context) => {
    const { inputs } = await answered(context, { 'get --filename=-': list(installed) }, 'install', ...args);
    assert.deepEqual([inputs.applied.flatMap(placesOf), inputs.removed.flatMap(placesOf)], [given, taken]);
  });
} // biome-ignore format: a case a line

it('k8s install rejects an invalid --for namespace list before applying anything', async (context) => {
  const cluster = await withCluster(context);
  await assert.rejects(cluster.run('install', '--overlay', 'ours', '--for', 'a b'), /--for: found "a b"; /);
  assert.ok(cluster.calls.every(({ args }) => !args.includes('apply')));
});

it('k8s install assumes that the namespace exists if the user has no permission to check', async (context) => {
  const { applied } = await answered(context, { 'get namespace': forbidden }, 'install');
  assert.deepEqual(applied, [...definition, ...own]);
});

it('k8s install warns if another operator already manages one of the requested namespaces', async (context) => {
  const listing = (namespace: string, value: string) =>
    operator({ namespace, env: [{ name: 'THAW_ONLY_NAMESPACE', value }] });
  const others = { 'get deployments': list(listing('ops', 'b,c'), listing('far', 'd')) };
  const { world } = await answered(context, others, 'install', '--for', 'a,b');
  assert.match(world.stdoutText(), /^thaw-operator runs in thaw-system, from registry\/thaw:7, for a, b\n/);
  assert.match(world.stderrText(), /^warning: .* in ops .* b; .*\n$/);
});

const settings = named('ConfigMap', 'thaw-operator', { data: { trainerImage: 'thaw-trainer:latest' } });

for (const [what, changes, args, message] of [
  [
    'a placeholder trainer image',
    { kustomize: yaml(operator(), settings) },
    [],
    /"thaw-trainer:latest" is a placeholder/,
  ],
  ['--for with a namespaced overlay', { kustomize: yaml(ofList) }, ['--for', 'a'], /^--for: found an overlay without/],
  [
    'an apply error unrelated to permissions, and shows that error',
    { kustomize: yaml(operator()), 'api-resources': '', apply: complaint('error: etcd is down') },
    [],
    /etcd is down/,
  ],
  [
    "a missing CRD, and includes --context in the administrator's command",
    { kustomize: yaml(operator()), 'api-resources': '', apply: forbidden },
    ['--context', 'lab'],
    /deploy\/k8s\/cluster --context lab` once$/,
  ],
  [
    'a server error while reading the namespace',
    { 'get namespace': complaint('error: etcd is down') },
    [],
    /etcd is down/,
  ],
] as const) {
  it(`k8s install fails on ${what}`, (context) =>
    assert.rejects(answered(context, changes, 'install', ...args), { message }));
}

it('k8s install with a CRD-only overlay explains how to install the operator afterwards', async (context) => {
  const { world, applied } = await answered(context, { kustomize: yaml(...ofCluster) }, 'install');
  assert.deepEqual(applied, definition);
  golden('install only the CRD', world.stdoutText());
});

it('k8s install of a single-namespace operator does not warn about other operators', async (context) => {
  const ofTeam = operator({ namespace: 'team', env: [{ name: 'THAW_ONLY_NAMESPACE' }] });
  const { world } = await answered(context, { kustomize: yaml(ofTeam) }, 'install');
  assert.deepEqual([world.stdoutText().includes(', for team\n'), world.stderrText()], [true, '']);
});

it('k8s install for selected namespaces creates a RoleBinding instead of a ClusterRoleBinding', async (context) => {
  const changes = {
    kustomize: yaml(named('ServiceAccount', 'a'), binding('thaw-system'), operator()),
    'get --filename=-': '',
  };
  const { applied } = await answered(context, changes, 'install', '--for', 'a');
  assert.deepEqual(applied, [
    'ServiceAccount a',
    'RoleBinding thaw-operator-of-thaw-system',
    'Deployment thaw-operator',
  ]);
});

const kinds = { 'api-resources': 'finetunejobs.thaw.dev\nfinetunesweeps.thaw.dev\n' };
const noKinds = { 'api-resources': '', 'get finetunejobs.thaw.dev': complaint('no such kind') };
const definitionAlone = { kustomize: yaml(...ofCluster), 'get deployments': list() };
const objects = '--ignore-not-found';
const isGone = /^removed the operator; /;

for (const [what, changes, args, removed, said] of [
  ['sweeps before their jobs', kinds, ['--jobs'], ['finetunesweeps.thaw.dev,finetunejobs.thaw.dev', objects], isGone],
  ['no jobs if the cluster has no job CRD', noKinds, ['--jobs'], [objects], isGone],
  ['an operator without counting jobs if the CRD is missing', noKinds, [], [objects], isGone],
  ["a namespaced operator without counting other namespaces' jobs", { kustomize: yaml(operator()) }, [], [objects], isGone],
  ['nothing if no operator is installed', { 'get --filename=-': '\n' }, [], [], /no operator/],
  ['a CRD that has no jobs', { ...definitionAlone, 'get finetunejobs.thaw.dev': list() }, [], [objects], /^removed .*CRD/],
  ['the leftover ClusterRoles of a deleted CRD', { ...definitionAlone, ...noKinds }, [], [objects], /^removed .*CRD/],
] as const) {
  it(`k8s uninstall removes ${what}`, async (context) => {
    const { world, deletions } = await answered(context, changes, 'uninstall', ...args);
    assert.deepEqual(deletions.map(([, first]) => first), removed);
    assert.match(world.stdoutText(), said);
  });
} // biome-ignore format: a case a line

for (const command of ['install', 'uninstall']) {
  it(`k8s ${command} passes --context to every kubectl call`, async (context) => {
    const { calls } = await answered(context, {}, command, '--context', 'lab');
    assert.deepEqual(new Set(calls.map(({ args }) => args[0])), new Set(['--context=lab']));
  });
}

it("k8s uninstall --jobs also removes the operator's Lease, Secret and per-namespace RoleBindings", async (context) => {
  const account = { kind: 'ServiceAccount', metadata: { name: 'a', namespace: 'thaw-system' } };
  const changes = {
    kustomize: yaml(account, binding('thaw-system'), operator()),
    'get --filename=-': list(account, ofList),
  };
  const { inputs, deletions } = await answered(context, changes, 'uninstall', '--jobs');
  const removed: ClusterObject[] = JSON.parse(inputs.removed[0] ?? '').items;
  assert.deepEqual(
    removed.map(({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`),
    [
      'ServiceAccount thaw-system/a',
      'Deployment thaw-system/thaw-operator',
      'RoleBinding a/thaw-operator-of-thaw-system',
      'RoleBinding b/thaw-operator-of-thaw-system',
      'Lease thaw-system/thaw-operator',
      'Secret thaw-system/thaw-operator-key',
    ],
  );
  assert.deepEqual(
    deletions.map((args) => args[3]),
    ['--namespace=a', '--namespace=b', undefined],
  );
});

it('k8s uninstall keeps a ClusterRoleBinding that an operator in another namespace also uses', async (context) => {
  const subjects = ['thaw-system', 'ops'].map((namespace) => ({ namespace }));
  const changes = { 'get --filename=-': list({ ...binding(''), subjects }, operator()) };
  assert.deepEqual((await answered(context, changes, 'uninstall')).removed, goes.slice(1));
});

it('k8s uninstall of a single-namespace operator needs no access to other namespaces', async (context) => {
  const changes = { kustomize: yaml(operator()), 'get --filename=-': operator(), 'get deployments': forbidden };
  assert.deepEqual((await answered(context, changes, 'uninstall')).removed, goes.slice(1));
});
