import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { aJob } from '../testing/some-facts.ts';
import { brokerObjects } from './broker.ts';
import type { Settings } from './settings.ts';

const settings: Settings = {
  image: 'thaw',
  trainerImage: 'thaw-trainer',
  namespace: 'thaw-system',
  storageClass: null,
  workspaceSize: '1Gi',
  workspaceAccess: 'ReadWriteOnce',
  brokerSize: '4Gi',
  brokerStorageClass: null,
  trainerDiskBytesMax: null,
  podUsers: 'thaw',
  imagePullSecrets: [],
};

interface PodSpec {
  readonly nodeSelector?: object;
  readonly priorityClassName?: string;
  readonly imagePullSecrets?: readonly object[];
  readonly tolerations: readonly { readonly key?: string }[];
  readonly containers: readonly { readonly name: string; readonly resources: { readonly limits: object } }[];
  readonly securityContext: { readonly runAsUser?: number; readonly fsGroup?: number };
}

function podOf(coordinator: JobSpec['coordinator'], changes: Partial<Settings> = {}): PodSpec {
  const pod = brokerObjects(aJob({ ...(coordinator && { coordinator }) }), { ...settings, ...changes }).at(-1);
  return (pod as unknown as { readonly spec: { readonly template: { readonly spec: PodSpec } } }).spec.template.spec;
}

it("a broker inherits its coordinator's scheduling settings and pull secrets, but not its sidecars", () => {
  const coordinator: JobSpec['coordinator'] = {
    nodeSelector: { pool: 'cpu' },
    tolerations: [{ key: 'dedicated', operator: 'Exists' }],
    priorityClassName: 'batch',
    resources: { limits: { cpu: 1, memory: '4Gi' } },
    template: { spec: { imagePullSecrets: [{ name: 'registry' }], containers: [{ name: 'proxy' }] } },
  };
  const { nodeSelector, priorityClassName, imagePullSecrets, tolerations, containers } = podOf(coordinator);
  assert.deepEqual(
    [nodeSelector, priorityClassName, imagePullSecrets, tolerations.at(-1)?.key],
    [{ ...podOf(undefined).nodeSelector, pool: 'cpu' }, 'batch', [{ name: 'registry' }], 'dedicated'],
  );
  assert.deepEqual(
    containers.map(({ name }) => name),
    ['broker'],
  );
  assert.deepEqual(
    containers[0]?.resources.limits,
    { cpu: '2', memory: '2Gi' },
    'limits of its own, as it must have some',
  );
  assert.deepEqual(podOf(undefined).containers[0]?.resources.limits, {});
});

it('a broker pod sets no runAsUser or fsGroup if the operator is set to let the cluster assign user IDs', () => {
  assert.equal(podOf(undefined).securityContext.fsGroup, 65_532);
  const { runAsUser, fsGroup } = podOf(undefined, { podUsers: 'cluster' }).securityContext;
  assert.deepEqual([runAsUser, fsGroup], [undefined, undefined]);
});

it("a broker's volume has the configured size and storage class", () => {
  const [claim, , pods] = brokerObjects(aJob(), { ...settings, brokerSize: '3Gi', storageClass: 'fast' }).map(Object);
  assert.deepEqual(claim.spec, {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '3Gi' } },
    storageClassName: 'fast',
  });
  const files = (...keys: string[]) => ({
    secretName: 'digits-0a1b2-credentials',
    defaultMode: 0o440,
    items: keys.map((key) => ({ key, path: key })),
  });
  assert.deepEqual(pods.spec.template.spec.volumes.slice(1), [
    { name: 'data', persistentVolumeClaim: { claimName: claim.metadata.name } },
    { name: 'certificates', secret: files('ca.pem', 'broker.pem', 'broker-key.pem') },
    { name: 'config', secret: files('nats.conf') },
  ]);
});

it("a broker gets the coordinator's ServiceAccount without its AWS role", () => {
  const job = aJob({ coordinator: { serviceAccountName: 'videos' } });
  const { metadata, spec } = Object(brokerObjects(job, settings).at(-1)).spec.template;
  assert.equal(spec.serviceAccountName, 'videos');
  assert.equal(metadata.annotations['eks.amazonaws.com/skip-containers'], spec.containers[0].name);
});
