import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { aJob } from '../testing/some-facts.ts';
import { brokerObjects } from './broker.ts';
import { coordinatorAddress, coordinatorObjects, overridesTemplate } from './coordinator.ts';
import { certificateKeys } from './credentials.ts';
import type { Deployment } from './kubernetes.ts';
import { policyObjects, takeoverPolicy } from './policies.ts';
import { settingsOf } from './settings.ts';
import { workspaceObjects } from './workspace.ts';

const settings = settingsOf({ image: 'thaw', trainerImage: 'thaw-trainer' }, 'thaw-system');

test('omitted operator settings have defaults, and invalid settings are rejected', () => {
  assert.deepEqual(settings, {
    image: 'thaw',
    trainerImage: 'thaw-trainer',
    imagePullSecrets: [],
    namespace: 'thaw-system',

    storageClass: null,
    workspaceSize: '200Gi',
    workspaceAccess: 'ReadWriteOnce',
    podUsers: 'thaw',
    brokerSize: '4Gi',
    brokerStorageClass: null,
    trainerDiskBytesMax: null,
  });
  const images = { image: 'a', trainerImage: 'b' };
  assert.deepEqual(settingsOf({ ...images, imagePullSecrets: ' x, ,y ' }, 'n').imagePullSecrets, ['x', 'y']);
  const wrong = [
    { image: 'a' },
    { trainerImage: 'b' },
    { ...images, workspaceAccess: 'ReadOnlyMany' },
    { ...images, podUsers: 'root' },
  ];
  for (const data of wrong) assert.throws(() => settingsOf(data, 'n'), { code: 'SettingInvalid' });
});

test('explicit operator settings override the defaults', () => {
  const given = {
    image: 'a',
    trainerImage: 'b',
    storageClass: 'fast',
    workspaceSize: '5Gi',
    brokerSize: '2Gi',
    workspaceAccess: 'ReadWriteOnce',
    podUsers: 'cluster',
    brokerStorageClass: 'blocks',
  };
  assert.deepEqual(settingsOf(given, 'n'), {
    ...given,
    imagePullSecrets: [],
    namespace: 'n',
    trainerDiskBytesMax: null,
  });
});

interface Pod {
  readonly terminationGracePeriodSeconds: number;
  readonly tolerations: readonly { readonly key: string; readonly tolerationSeconds?: number }[];
  readonly containers: readonly {
    readonly env: readonly { readonly name: string; readonly value?: string; readonly valueFrom?: object }[];
    readonly resources: object;
    readonly readinessProbe: object;
    readonly volumeMounts: readonly {
      readonly name: string;
      readonly mountPath: string;
      readonly readOnly?: boolean;
    }[];
  }[];
}

function coordinatorOf(changes: Parameters<typeof aJob>[0] = {}) {
  const job = aJob(changes);
  const [config, service, deployment] = coordinatorObjects(job, settings);
  const { spec } = (deployment as unknown as { readonly spec: { readonly template: { readonly spec: Pod } } }).spec
    .template;
  return {
    job,
    config,
    service,
    deployment: deployment as Deployment,
    spec,
    container: spec.containers[0] as Pod['containers'][0],
  };
}

test('a coordinator is configured with its job file, workspace, credentials and listen addresses', () => {
  const { container, config, service, job } = coordinatorOf();
  const values = Object.fromEntries(container.env.map(({ name, value, valueFrom }) => [name, value ?? valueFrom]));
  const wanted = {
    THAW_JOB_FILE: '/job/job.yaml',
    THAW_REPLACED: '1',
    THAW_JOB_UID: job.metadata.uid,
    THAW_SOURCES: '/workspace',
    THAW_OUT: '/workspace/jobs/team/digits',
    THAW_CACHE: '/workspace/cache',
    THAW_CERTS: '/certs',
    THAW_LISTEN: '[::]:7000',
    THAW_VIEW_LISTEN: '127.0.0.1:7001',
    THAW_PAGE_LISTEN: '127.0.0.1:7003',
    THAW_METRICS_LISTEN: '[::]:9464',
    THAW_TOKEN: { secretKeyRef: { name: 'digits-0a1b2-credentials', key: 'token' } },
    THAW_NATS_URL: { secretKeyRef: { name: 'digits-0a1b2-credentials', key: 'nats-url-coordinator' } },
    THAW_TRAINERS_NATS_URL: { secretKeyRef: { name: 'digits-0a1b2-credentials', key: 'nats-url-trainer' } },
  };
  assert.deepEqual(Object.fromEntries(Object.keys(wanted).map((name) => [name, values[name]])), wanted);
  const { data } = config as unknown as { readonly data: Readonly<Record<string, string>> };
  assert.equal(
    (parse(data['job.yaml'] ?? '') as { metadata: object; spec: { data: { shards: number } } }).spec.data.shards,
    8,
  );
  assert.equal(
    (service as unknown as { spec: { publishNotReadyAddresses: boolean } }).spec.publishNotReadyAddresses,
    true,
  );
  assert.equal(coordinatorAddress(job), 'digits-0a1b2-coordinator.team.svc:7000');
});

test('a coordinator pod gets the configured resources and tolerations on top of the defaults', () => {
  const coordinator = { resources: { requests: { memory: '1Gi' }, limits: { cpu: 2 } }, tolerations: [{ key: 'own' }] };
  const { spec, container } = coordinatorOf({ coordinator });
  assert.deepEqual(
    spec.tolerations.map(({ key, tolerationSeconds }) => [key, tolerationSeconds]),
    [
      ['node.kubernetes.io/not-ready', 30],
      ['node.kubernetes.io/unreachable', 30],
      ['own', undefined],
    ],
  );
  assert.deepEqual(container.resources, { requests: { cpu: '100m', memory: '1Gi' }, limits: { cpu: 2 } });
  const readable = container.volumeMounts.filter(({ readOnly }) => readOnly).map(({ name }) => name);
  assert.deepEqual(readable, ['job', 'certificates']);
});

test("a sweep's request to pause a trial reaches the trial's coordinator in an environment variable", () => {
  const { job, deployment } = coordinatorOf();
  assert.equal(overridesTemplate(job, deployment), null);
  assert.equal(overridesTemplate(job, undefined), null);
  const pause = '{"stage":0,"epochs":2,"comparedBy":"accuracy"}';
  const paused = { ...job, metadata: { ...job.metadata, annotations: { 'thaw.dev/pause': pause } } };
  const env = [{ name: 'THAW_JOB_OVERRIDES', value: `{"pause":${pause}}` }];
  assert.deepEqual(overridesTemplate(paused, deployment), { spec: { containers: [{ name: 'coordinator', env }] } });
  assert.equal(overridesTemplate(paused, undefined), null);
  assert.equal(overridesTemplate(paused, coordinatorObjects(paused, settings).at(-1) as Deployment), null);
});

test('the allow-engine-change annotation is passed to the coordinator in an environment variable', () => {
  const job = aJob();
  const deployment = coordinatorObjects(job, settings).at(-1) as Deployment;
  const patchFor = (value: string) => {
    const annotations = { 'thaw.dev/allow-engine-change': value };
    return overridesTemplate({ ...job, metadata: { ...job.metadata, annotations } }, deployment);
  };
  const env = [{ name: 'THAW_JOB_OVERRIDES', value: '{"allowEngineChange":true}' }];
  assert.deepEqual(patchFor('true'), { spec: { containers: [{ name: 'coordinator', env }] } });
  assert.equal(patchFor('false'), null);
});

test('network policies restrict every port except metrics to the roles that need it', () => {
  type Rule = { ports: { port: number }[]; from?: { podSelector: { matchLabels: Record<string, string> } }[] };
  const rules = policyObjects(aJob(), settings).map((policy) => {
    const { podSelector, ingress } = (policy as unknown as { spec: { podSelector: Rule['from']; ingress: Rule[] } })
      .spec;
    const of = (podSelector as unknown as { matchLabels: Record<string, string> }).matchLabels['thaw.dev/role'];
    const whom = ({ from }: Rule) =>
      from
        ?.map(
          ({ podSelector: { matchLabels } }) => matchLabels['thaw.dev/role'] ?? matchLabels['app.kubernetes.io/name'],
        )
        .join(' ');
    return [of, ...ingress.map((rule) => `${rule.ports[0]?.port} ${whom(rule) ?? 'all'}`)];
  });
  assert.deepEqual(rules, [
    ['coordinator', '7000 trainer thaw-operator', '9464 all'],
    ['broker', '4222 coordinator trainer'],
    ['trainer', '7002 trainer coordinator', '7004 trainer', '9464 all'],
  ]);
});

test("the coordinator's network policy allows connections from operator pods in the operator's namespace", () => {
  const operatorIn = (namespace: string) => ({
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    podSelector: { matchLabels: { 'app.kubernetes.io/name': 'thaw-operator' } },
  });
  const { policyTypes, ingress } = Object(policyObjects(aJob(), settings)[0]).spec;
  assert.deepEqual(
    [policyTypes, ingress[0].from[1], ingress[1]],
    [['Ingress'], operatorIn('thaw-system'), { ports: [{ port: 9464 }] }],
  );
  assert.deepEqual(Object(takeoverPolicy(aJob(), 'lab')).spec.ingress, [
    { ports: [{ port: 7000 }], from: [operatorIn('lab')] },
  ]);
});

test('a Deployment starts with zero replicas, uses Recreate, and selects pods by job UID and role', () => {
  const { job, deployment, service } = coordinatorOf();
  const matchLabels = { 'thaw.dev/job-uid': job.metadata.uid, 'thaw.dev/role': 'coordinator' };
  const { template: _template, ...spec } = deployment.spec;
  assert.deepEqual(spec, {
    replicas: 0,
    strategy: { type: 'Recreate' },
    revisionHistoryLimit: 0,
    selector: { matchLabels },
  });
  assert.deepEqual(Object(service).spec.selector, matchLabels);
});

test('the workspace PVC has the configured size and storage class, and is not owned by any job', () => {
  const [claim] = workspaceObjects(aJob(), { ...settings, storageClass: 'fast', workspaceSize: '5Gi' });
  const labels = { 'app.kubernetes.io/managed-by': 'thaw-operator', 'app.kubernetes.io/part-of': 'thaw' };
  assert.deepEqual(claim?.metadata, { name: 'thaw', namespace: 'team', labels }, 'no job owns it');
  assert.deepEqual((claim as unknown as { spec: object }).spec, {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '5Gi' } },
    storageClassName: 'fast',
  });
  assert.deepEqual(workspaceObjects(aJob({ workspace: { pvc: 'own' } }), settings), []);
});

test("a trainer's certificate files are named ca.pem, trainer.pem and trainer-key.pem", () => {
  assert.deepEqual(certificateKeys('trainer'), ['ca.pem', 'trainer.pem', 'trainer-key.pem']);
});

test("the coordinator's ConfigMap contains the whole job and is immutable", () => {
  const { job, config } = coordinatorOf();
  const { immutable, data } = Object(config);
  const { apiVersion, kind, spec } = job;
  assert.deepEqual(
    [immutable, parse(data['job.yaml'])],
    [true, { apiVersion, kind, metadata: { name: 'digits' }, spec }],
  );
});

test('the broker and coordinator Services select their own pods and ports', () => {
  const services = [brokerObjects, coordinatorObjects].map((objectsOf) => Object(objectsOf(aJob(), settings)[1]).spec);
  assert.deepEqual(
    services.map(({ selector, ports }) => [selector['thaw.dev/role'], ports]),
    [
      ['broker', [{ name: 'tls-nats', port: 4222 }]],
      ['coordinator', [{ name: 'tls-grpc', port: 7000 }]],
    ],
  );
});

test('the workspace PVC uses the access mode from the workspaceAccess setting', () => {
  const shared = { ...settings, workspaceAccess: 'ReadWriteMany' } as const;
  const specs = [workspaceObjects, brokerObjects].map((objectsOf) => Object(objectsOf(aJob(), shared)[0]).spec);
  assert.deepEqual(specs, [
    { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '200Gi' } } },
    { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '4Gi' } } },
  ]);
});
