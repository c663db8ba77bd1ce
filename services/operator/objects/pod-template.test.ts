import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { V1PodTemplateSpec } from '@kubernetes/client-node';
import { workspaceAffinity } from '@thaw/cluster/restricted-pod.ts';
import { aJob } from '../testing/some-facts.ts';
import { settingsOf } from './settings.ts';
import { workloadOf } from './workload.ts';

const settings = settingsOf({ image: 'thaw', trainerImage: 'thaw-trainer' }, 'thaw-system');
const { trainers } = aJob().spec;
const own = { 'kubernetes.io/arch': process.arch === 'arm64' ? 'arm64' : 'amd64' };

/** The templates of broker, coordinator and trainers. */
function templates(changes: Parameters<typeof aJob>[0]): readonly V1PodTemplateSpec[] {
  const { podSets } = workloadOf(aJob(changes), settings, null).spec;
  return podSets.map(({ template }) => template as unknown as V1PodTemplateSpec);
}

it("every pod selects nodes with the operator's CPU architecture, unless the user overrides that", () => {
  const selectors = (changes: Parameters<typeof aJob>[0]) => templates(changes).map(({ spec }) => spec?.nodeSelector);
  assert.deepEqual(selectors({}), [own, own, own]);
  const other = { 'kubernetes.io/arch': 'riscv64' };
  assert.deepEqual(
    selectors({ coordinator: { nodeSelector: { pool: 'cpu' } }, trainers: { ...trainers, nodeSelector: other } }),
    [{ ...own, pool: 'cpu' }, { ...own, pool: 'cpu' }, other],
  );
});

it('only pods that mount a workspace have the workspace label', () => {
  const claims = (changes: Parameters<typeof aJob>[0]) =>
    templates(changes).map(({ metadata }) => metadata?.labels?.['thaw.dev/workspace']);
  assert.deepEqual(claims({ workspace: { pvc: 'own' } }), [undefined, 'own', undefined]);
  assert.deepEqual(claims({ trainers: { ...trainers, cache: { shared: 'file:team' } } }), [undefined, 'thaw', 'thaw']);
  assert.deepEqual(templates({ workspace: { pvc: 'own' } })[1]?.spec?.affinity, workspaceAffinity('own'));
});

it('the pod template of each role has the right image, command, ports, mounts, probe and grace period', () => {
  const shown = templates({}).map(({ spec }) => {
    const [
      { image, command, ports = [], volumeMounts = [], readinessProbe, startupProbe } = assert.fail('no container'),
    ] = spec?.containers ?? [];
    return {
      runs: `${image}: ${command?.join(' ')}`,
      ports: ports.map(({ name, containerPort }) => `${name} ${containerPort}`),
      mounts: volumeMounts.map(({ name, mountPath, readOnly }) => `${name} ${readOnly ? 'ro' : 'rw'} ${mountPath}`),
      ready: `${startupProbe?.tcpSocket?.port ?? readinessProbe?.httpGet?.port}${readinessProbe?.httpGet?.path ?? ''}`,
      graceSeconds: spec?.terminationGracePeriodSeconds,
    };
  });
  assert.deepEqual(shown, [
    {
      runs: 'thaw: nats-server -c /config/nats.conf --http_port 0',
      ports: ['nats 4222'],
      mounts: ['tmp rw /tmp', 'data rw /data', 'certificates ro /certs', 'config ro /config'],
      ready: '4222',
      graceSeconds: 10,
    },
    {
      runs: 'thaw: thaw-coordinator',
      ports: ['grpc 7000', 'metrics 9464'],
      mounts: ['tmp rw /tmp', 'workspace rw /workspace', 'job ro /job', 'certificates ro /certs'],
      ready: '9464/ready',
      graceSeconds: 10,
    },
    {
      runs: 'thaw-trainer: thaw-trainer',
      ports: ['blobs 7002', 'tls-gradients 7004', 'metrics 9464'],
      mounts: ['tmp rw /tmp', 'cache rw /cache', 'certificates ro /certs', 'allocatable ro /etc/thaw-pod'],
      ready: '9464/ready',
      graceSeconds: 30,
    },
  ]);
});

it('a pod mounts only the private key of its role, and the workspace PVC only if the role needs it', () => {
  const sources = templates({
    workspace: { pvc: 'own' },
    trainers: { ...trainers, cache: { shared: 'file:team' } },
  }).map(({ spec }) =>
    spec?.volumes?.flatMap(
      ({ secret, configMap, persistentVolumeClaim: claim }) =>
        secret?.items?.at(-1)?.key ?? configMap?.name ?? claim?.claimName ?? [],
    ),
  );
  assert.deepEqual(sources, [
    ['digits-0a1b2-broker', 'broker-key.pem', 'nats.conf'],
    ['own', 'digits-0a1b2-job', 'coordinator-key.pem'],
    ['trainer-key.pem', 'own'],
  ]);
});

it("a role's serviceAccountName and envFrom apply only to the pods of that role", () => {
  const fields = (name: string) => ({ serviceAccountName: name, envFrom: [{ secretRef: { name } }] });
  const [, ...others] = templates({ coordinator: fields('reader'), trainers: { ...trainers, ...fields('sharer') } });
  assert.deepEqual(
    others.map(({ spec }) => ({ serviceAccountName: spec?.serviceAccountName, envFrom: spec?.containers[0]?.envFrom })),
    [fields('reader'), fields('sharer')],
  );
  assert.equal(templates({ coordinator: fields('reader') })[0]?.spec?.containers[0]?.envFrom, undefined);
});

it('pods run as a fixed user ID unless the podUsers setting is "cluster"', () => {
  const users = (podUsers: 'thaw' | 'cluster') =>
    workloadOf(aJob(), { ...settings, podUsers }, null).spec.podSets.map(
      ({ template }) => Object(template.spec).securityContext.runAsUser,
    );
  assert.deepEqual([users('thaw'), users('cluster')], [Array(3).fill(65_532), Array(3).fill(undefined)]);
  assert.deepEqual(
    templates({}).map(({ metadata }) => metadata?.annotations?.['cluster-autoscaler.kubernetes.io/safe-to-evict']),
    [undefined, undefined, undefined],
  );
});

it('connections between trainers bypass an Istio sidecar', () => {
  const annotations = templates({}).at(-1)?.metadata?.annotations;
  for (const direction of ['Inbound', 'Outbound'])
    assert.equal(annotations?.[`traffic.sidecar.istio.io/exclude${direction}Ports`], '7002,7004');
});
