// A job's nats-server, with its own pod and volume. A coordinator restart therefore does not interrupt gradient
// exchange, other jobs cannot interfere, and the credentials expire with the job.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { ports, roleName } from '@thaw/cluster/names.ts';
import { brokerFolders, certificateKeys, credentialKeys, credentialsName } from './credentials.ts';
import { deployment } from './deployment.ts';
import type { KubernetesObject } from './kubernetes.ts';
import { metaOf, selectorOf } from './owned.ts';
import { doNotDisrupt, type PodParts, scratch, secretFiles, type UserFields } from './pod-template.ts';
import type { Settings } from './settings.ts';

export function brokerObjects(job: FineTuneJob, settings: Settings): readonly KubernetesObject[] {
  const { image, brokerSize, podUsers } = settings;
  const storageClass = settings.brokerStorageClass ?? settings.storageClass;
  const name = roleName(job.metadata, 'broker');
  const claim: KubernetesObject & { readonly spec: unknown } = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: metaOf(job, 'broker'),
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: brokerSize } },
      ...(storageClass !== null && { storageClassName: storageClass }),
    },
  };
  const service: KubernetesObject & { readonly spec: unknown } = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metaOf(job, 'broker'),
    spec: { selector: selectorOf(job, 'broker'), ports: [{ name: 'tls-nats', port: ports.broker }] },
  };
  const config = '/config';
  const parts: PodParts = {
    role: 'broker',
    image,
    users: podUsers,
    // The monitoring port has no authentication.
    command: ['nats-server', '-c', `${config}/${credentialKeys.brokerConfig}`, '--http_port', '0'],
    env: [],
    ports: [{ name: 'nats', containerPort: ports.broker }],
    volumes: [
      ...scratch,
      { name: 'data', mountPath: brokerFolders.data, source: { persistentVolumeClaim: { claimName: name } } },
      {
        name: 'certificates',
        mountPath: brokerFolders.certificates,
        isReadOnly: true,
        source: secretFiles(credentialsName(job), certificateKeys('broker')),
      },
      {
        name: 'config',
        mountPath: config,
        isReadOnly: true,
        source: secretFiles(credentialsName(job), [credentialKeys.brokerConfig]),
      },
    ],
    resources: { requests: { cpu: '50m', memory: '64Mi' } },
    // The port opens once JetStream has recovered.
    started: { tcpSocket: { port: ports.broker }, periodSeconds: 2, failureThreshold: 300 },
    graceSeconds: 10,
    annotations: { ...doNotDisrupt, ...withoutAwsRole },
  };
  return [claim, service, deployment(job, parts, brokerFields(job.spec.coordinator))];
}

/**
 * The broker needs the coordinator's ServiceAccount for its pull secrets and admission rules, but not for the bucket. This
 * keeps IRSA and EKS Pod Identity from mounting the role's token.
 */
const withoutAwsRole = { 'eks.amazonaws.com/skip-containers': 'broker' } as const;

/** The broker's limits, for namespaces that require limits. It relays gradients if direct connections fail. */
const limits: Readonly<Record<string, string>> = { cpu: '2', memory: '2Gi', 'ephemeral-storage': '1Gi' };

/**
 * Pod fields that the broker inherits from the coordinator. It has the same scheduling and admission constraints, and
 * the job spec has no broker section.
 */
function brokerFields({ resources, envFrom, template = {}, ...fields }: UserFields = {}): UserFields {
  const { containers, initContainers, volumes, ...spec } = (template.spec ?? {}) as Readonly<Record<string, unknown>>;
  const limited = Object.entries(limits).filter(([name]) => resources?.limits?.[name] !== undefined);
  return { ...fields, resources: { limits: Object.fromEntries(limited) }, template: { ...template, spec } };
}
