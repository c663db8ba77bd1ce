import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as client from '@kubernetes/client-node';
import { workspaceAffinity } from '@thaw/cluster/restricted-pod.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { parseAllDocuments } from 'yaml';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { serveCommand } from '../commands/serve.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { noOpenShift } from '../testing/fake-kubectl.ts';
import { type ServeOnCluster, serveOnCluster } from './serve-on-cluster.ts';
import { aFakeCluster, fakeCluster } from './testing/fake-cluster.ts';

const settings = {
  image: 'example.com/thaw:7',
  trainerImage: 'example.com/thaw-trainer:7',
  imagePullSecrets: 'pull',
  architecture: 'amd64',
};
const script = {
  'get finetunejobs.thaw.dev digits': {
    metadata: { name: 'digits', namespace: 'team' },
    spec: { workspace: { pvc: 'results' } },
    status: { conditions: [{ type: 'Complete', status: 'True' }] },
  },
  'get persistentvolumeclaims results': { metadata: { namespace: 'team' } },
  'get configmap thaw-operator': { metadata: { namespace: 'thaw-system' }, data: settings },
  ...noOpenShift,
};

interface Field {
  readonly name: string;
  readonly type: string;
}
type Known = { getAttributeTypeMap?: () => readonly Field[] } | undefined;

/** Fields that Kubernetes does not have, and values of another type than it wants, by the types of its own client. */
function faults(value: unknown, type: string, path: string): string[] {
  const [, item] = /^Array<(.*)>$/.exec(type) ?? [];
  if (item !== undefined) {
    if (!Array.isArray(value)) return [`${path}: no list`];
    return value.flatMap((one, i) => faults(one, item, `${path}[${i}]`));
  }
  const fields = (client as unknown as Readonly<Record<string, Known>>)[type]?.getAttributeTypeMap?.();
  if (fields === undefined) {
    const isRight = ['string', 'number', 'boolean'].includes(type) ? typeof value === type : value !== undefined;
    return isRight ? [] : [`${path}: no ${type}`];
  }
  return Object.entries(value as object).flatMap(([name, inner]) => {
    const field = fields.find((one) => one.name === name);
    return field ? faults(inner, field.type, `${path}.${name}`) : [`${path}.${name}: unknown`];
  });
}

test("serving on a cluster prints a valid Deployment and Service for the job's trained model", async (context) => {
  const { world, calls } = await aFakeCluster(context, script);
  await serveOnCluster(world, 'digits', { namespace: 'team', arguments: ['--engine', 'wasm'] });
  const [deployment, service, ...others] = parseAllDocuments(world.stdoutText()).map((document) => document.toJS());
  assert.deepEqual(others, []);
  assert.deepEqual(faults(deployment, 'V1Deployment', 'Deployment'), []);
  assert.deepEqual(faults(service, 'V1Service', 'Service'), []);
  const { metadata, spec } = deployment as client.V1Deployment;
  const [container] = spec?.template.spec?.containers ?? [];
  assert.deepEqual([metadata?.name, metadata?.namespace], ['digits-serve', 'team']);
  assert.equal(container?.image, 'example.com/thaw-trainer:7');
  assert.deepEqual(container?.command?.slice(0, 3), ['thaw', 'serve', '/model/digits']);
  assert.deepEqual(container?.command?.slice(-2), ['--engine', 'wasm']);
  assert.equal(container?.volumeMounts?.[0]?.subPath, 'jobs/team/digits');
  assert.equal(spec?.template.spec?.volumes?.[0]?.persistentVolumeClaim?.claimName, 'results');
  assert.deepEqual(service.spec.selector, spec?.selector.matchLabels);
  assert.ok(
    calls.every(({ args }) => args.includes('get')),
    'nothing is changed',
  );
});

test("a serving Deployment uses the Recreate strategy and prefers nodes where the model's PVC is in use", async (context) => {
  const { world } = await aFakeCluster(context, script);
  await serveOnCluster(world, 'digits', { arguments: [] });
  const [printed] = parseAllDocuments(world.stdoutText());
  const { spec }: client.V1Deployment = printed?.toJS() ?? {};
  assert.deepEqual(spec?.strategy, { type: 'Recreate' });
  assert.equal(spec?.template.metadata?.labels?.['thaw.dev/workspace'], 'results');
  assert.deepEqual(spec?.template.spec?.affinity, workspaceAffinity('results'));
  assert.deepEqual(spec?.template.spec?.nodeSelector, { 'kubernetes.io/arch': 'amd64' });
  assert.ok(!('thaw.dev/workspace' in (spec?.selector.matchLabels ?? {})), 'a selector cannot be changed by an update');
});

test('thaw serve --kube rejects a job that has no trained model yet', async (context) => {
  const running = { metadata: { name: 'digits', namespace: 'team' }, spec: {}, status: { conditions: [] } };
  const { world } = await aFakeCluster(context, { ...script, 'get finetunejobs.thaw.dev digits': running });
  await assert.rejects(serveOnCluster(world, 'digits', { arguments: [] }), {
    code: 'SourceNotFound',
    message: /^digits .*no trained model.*status digits --kube`/,
  });
});

/** Serves the copied result of a recurring job. Returns the Deployment's container, and the Service. */
async function servedRepeating(context: TestContext, repeat: object, options: Partial<ServeOnCluster> = {}) {
  const cwd = await temporaryFolder(context);
  await writeJobMarker(join(cwd, 'copy'), {
    uid: '1',
    name: 'digits',
    jobDigest: 'sha256:0',
    pid: null,
    state: 'Succeeded',
  });
  fakeCluster(context, {
    'get finetunejobs.thaw.dev digits': { metadata: {}, spec: { repeat: {} }, status: { conditions: [], repeat } },
    'get persistentvolumeclaims thaw': { metadata: { namespace: 'team' } },
    'get persistentvolumeclaims': '',
    'get configmap thaw-operator': { data: settings },
    ...noOpenShift,
  });
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  await serveOnCluster(world, 'copy', { arguments: [], ...options });
  const [deployment, service] = parseAllDocuments(world.stdoutText()).map((document) => document.toJS());
  return { container: deployment.spec.template.spec.containers[0], service };
}

test('the serving pod of a recurring job mounts the job output folders read-only', async (context) => {
  const { container, service } = await servedRepeating(context, { served: 'digits-7' }, { image: 'mine:1' });
  const { image, command, ports, volumeMounts, startupProbe, readinessProbe } = container;
  assert.deepEqual([image, ...command], ['mine:1', 'thaw', 'serve', '/model/digits', '--listen', '[::]:8080']);
  assert.deepEqual(volumeMounts[0], { name: 'workspace', mountPath: '/model', subPath: 'jobs/team', readOnly: true });
  assert.deepEqual(
    [service.spec.ports, ports, readinessProbe.httpGet],
    [
      [{ name: 'http', port: 80, targetPort: 'http' }],
      [{ name: 'http', containerPort: 8080 }],
      { path: '/healthz', port: 'http' },
    ],
  );
  assert.equal(startupProbe.periodSeconds * startupProbe.failureThreshold, 600);
});

for (const [what, repeat, options, message] of [
  ['a recurring job that has no trained model yet', {}, {}, /^digits .*no trained model/],
  ['a missing PersistentVolumeClaim', { served: 'digits-7' }, { pvc: 'disk' }, /^found no PersistentVolumeClaim disk,/],
] as const) {
  test(`thaw serve --kube fails with an error for ${what}`, (context) =>
    assert.rejects(servedRepeating(context, repeat, options), { code: 'SourceNotFound', message }));
}

test('the pod generated by thaw serve --kube runs as non-root and mounts the model read-only', async (context) => {
  const { world } = await aFakeCluster(context, script);
  await serveOnCluster(world, 'digits', { arguments: [] });
  const { spec } = parseAllDocuments(world.stdoutText())[0]?.toJS({ maxAliasCount: 0 }) ?? {};
  const {
    containers: [container],
    volumes,
    imagePullSecrets,
    securityContext,
  } = spec.template.spec;
  const selector = { 'app.kubernetes.io/name': 'thaw-serve', 'app.kubernetes.io/instance': 'digits' };
  assert.deepEqual(spec.selector.matchLabels, selector);
  assert.deepEqual(spec.template.metadata.labels, { ...spec.template.metadata.labels, ...selector });
  assert.deepEqual(container.volumeMounts, [
    { name: 'workspace', mountPath: '/model/digits', subPath: 'jobs/team/digits', readOnly: true },
    { name: 'secret', mountPath: '/secret', readOnly: true },
    { name: 'tmp', mountPath: '/tmp' },
    { name: 'cache', mountPath: '/cache' },
  ]);
  assert.deepEqual(
    volumes.map(({ name }: client.V1Volume) => name),
    ['workspace', 'secret', 'tmp', 'cache'],
  );
  assert.deepEqual([container.name, imagePullSecrets], ['serve', [{ name: 'pull' }]]);
  assert.deepEqual([securityContext.runAsNonRoot, container.securityContext.allowPrivilegeEscalation], [true, false]);
});

test('thaw serve --kube --gpus 1 makes the pod request a GPU and tolerate the GPU node taint', async (context) => {
  const { world } = await aFakeCluster(context, script);
  const serve = (...flags: string[]) =>
    serveCommand(world).parseAsync(['digits', '--kube', '--gpus', '1', ...flags], { from: 'user' });
  await serve();
  const [deployment] = parseAllDocuments(world.stdoutText()).map((document) => document.toJS());
  assert.deepEqual(faults(deployment, 'V1Deployment', 'Deployment'), []);
  const { containers, tolerations } = deployment.spec.template.spec;
  assert.deepEqual(containers[0].command.slice(-2), ['--gpus', '1']);
  assert.deepEqual([containers[0].resources.limits['nvidia.com/gpu'], tolerations[0].key], [1, 'nvidia.com/gpu']);
  await assert.rejects(serve('--engine', 'wasm'), { code: 'EngineUnavailable' });
});
