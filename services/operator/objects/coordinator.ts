// A job's coordinator objects. It reads the sources and writes the output, so only its pod mounts the whole workspace.

import { type FineTuneJob, pauseOf } from '@thaw/cluster/fine-tune-job.ts';
import {
  annotations,
  baseName,
  ports,
  resultFolder,
  roleName,
  workspaceCache,
  workspaceFolder,
} from '@thaw/cluster/names.ts';
import { workspaceAffinity, workspaceLabel } from '@thaw/cluster/restricted-pod.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import { coordinatorMemory } from '@thaw/common/system/glibc-memory.ts';
import { coresInQuantity } from '@thaw/common/text/byte-quantity.ts';
import { apiVersion, jobKind } from '@thaw/job/schema/job.ts';
import { stringify } from 'yaml';
import { certificateKeys, credentialKeys, credentialsName } from './credentials.ts';
import { deployment } from './deployment.ts';
import { bytesInQuantity, jobContainer } from './job-container.ts';
import type { Deployment, KubernetesObject, Quantities } from './kubernetes.ts';
import { metaOf, selectorOf } from './owned.ts';
import { doNotDisrupt, type EnvironmentVariable, scratch, secretFiles, secretValue } from './pod-template.ts';
import type { Settings } from './settings.ts';

const jobFolder = '/job';
const jobFile = 'job.yaml';
const certificatesFolder = '/certs';

export function coordinatorObjects(job: FineTuneJob, { image, podUsers }: Settings): readonly KubernetesObject[] {
  const configName = `${baseName(job.metadata)}-job`;
  const config: KubernetesObject & { readonly immutable: true; readonly data: unknown } = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: metaOf(job, 'coordinator', configName),
    immutable: true,
    data: { [jobFile]: jobText(job) },
  };
  const service: KubernetesObject & { readonly spec: unknown } = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metaOf(job, 'coordinator'),
    spec: {
      selector: selectorOf(job, 'coordinator'),
      // This port name signals to a service mesh that the pods handle TLS themselves.
      ports: [{ name: 'tls-grpc', port: ports.coordinator }],
      // A coordinator whose job is over is not ready, but still has to report how it ended.
      publishNotReadyAddresses: true,
    },
  };
  const pod = deployment(
    job,
    {
      role: 'coordinator',
      image,
      users: podUsers,
      command: ['thaw-coordinator'],
      env: environment(job),
      ports: [
        { name: 'grpc', containerPort: ports.coordinator },
        { name: 'metrics', containerPort: ports.metrics },
      ],
      volumes: [
        ...scratch,
        {
          name: 'workspace',
          mountPath: workspaceFolder,
          source: { persistentVolumeClaim: { claimName: claimOf(job) } },
        },
        { name: 'job', mountPath: jobFolder, isReadOnly: true, source: { configMap: { name: configName } } },
        {
          name: 'certificates',
          mountPath: certificatesFolder,
          isReadOnly: true,
          source: secretFiles(credentialsName(job), certificateKeys('coordinator')),
        },
      ],
      resources: { requests: defaultRequests(job) },
      ready: { httpGet: { path: '/ready', port: ports.metrics }, periodSeconds: 2 },
      graceSeconds: 10,
      annotations: doNotDisrupt,
      labels: { ...workspaceLabel(claimOf(job)), ...azureIdentityLabel(job) },
      affinity: workspaceAffinity(claimOf(job)),
    },
    job.spec.coordinator,
  );
  return [config, service, pod];
}

/** AKS gives a ServiceAccount's identity only to the pods that have this label. */
function azureIdentityLabel({ spec }: FineTuneJob): Readonly<Record<string, string>> {
  const isUsed = spec.coordinator?.serviceAccountName !== undefined && JSON.stringify(spec).includes('"az://');
  return isUsed ? { 'azure.workload.identity/use': 'true' } : {};
}

/**
 * A coordinator takes about 1 GB with a million videos, and a pod that exceeds its request is evicted first. The
 * features of a GPU job also pass through it at the speed of all trainers.
 */
function defaultRequests({ spec }: FineTuneJob): Quantities {
  const { cpu, memory } = spec.trainers.gpus > 0 ? { cpu: '1', memory: '1536Mi' } : { cpu: '100m', memory: '512Mi' };
  const limits = jobContainer('coordinator', spec.coordinator).resources?.limits;
  // A request above the job's limit would make the pod invalid.
  const lower = (request: string, limit: string | number | undefined, amountOf: typeof bytesInQuantity) =>
    limit !== undefined && Number(amountOf(limit)) < Number(amountOf(request)) ? limit : request;
  return { cpu: lower(cpu, limits?.cpu, coresInQuantity), memory: lower(memory, limits?.memory, bytesInQuantity) };
}

function environment(job: FineTuneJob): readonly EnvironmentVariable[] {
  const { name, namespace, uid } = job.metadata;
  const secret = credentialsName(job);
  const values = {
    HOME: '/tmp',
    ...coordinatorMemory,
    THAW_REPLACED: '1',
    THAW_JOB_FILE: `${jobFolder}/${jobFile}`,
    THAW_JOB_UID: uid,
    THAW_SOURCES: workspaceFolder,
    THAW_OUT: `${workspaceFolder}/${resultFolder(namespace, name)}`,
    // All jobs share this cache of downloads and trained stages.
    THAW_CACHE: `${workspaceFolder}/${workspaceCache}`,
    THAW_CERTS: certificatesFolder,
    THAW_LISTEN: `[::]:${ports.coordinator}`,
    THAW_VIEW_LISTEN: `127.0.0.1:${ports.view}`,
    THAW_PAGE_LISTEN: `127.0.0.1:${ports.page}`,
    THAW_METRICS_LISTEN: `[::]:${ports.metrics}`,
    [overridesVariable]: overridesOf(job),
  };
  return [
    ...Object.entries(values).map(([key, value]) => ({ name: key, value })),
    secretValue('THAW_TOKEN', secret, credentialKeys.token),
    secretValue('THAW_NATS_URL', secret, credentialKeys.coordinatorUrl),
    secretValue('THAW_TRAINERS_NATS_URL', secret, credentialKeys.trainerUrl),
  ];
}

const overridesVariable = 'THAW_JOB_OVERRIDES';

function overridesOf(job: FineTuneJob): string {
  const pause = pauseOf(job);
  const allowsChange = job.metadata.annotations?.[annotations.allowEngineChange] === 'true';
  const fields = [
    ...(pause === null ? [] : [`"pause":${pause}`]),
    ...(job.metadata.annotations?.[annotations.overwrite] === 'true' ? ['"overwrite":true'] : []),
    ...(allowsChange ? ['"allowEngineChange":true'] : []),
  ];
  return fields.length === 0 ? '' : `{${fields.join()}}`;
}

/**
 * The strategic merge patch that gives a restarted coordinator the job's current annotations. Null if the Deployment is current.
 */
export function overridesTemplate(job: FineTuneJob, existing: Deployment | undefined): object | null {
  const container = existing?.spec.template?.spec.containers.find(({ name }) => name === 'coordinator');
  const { value = '' } = container?.env?.find(({ name }) => name === overridesVariable) ?? {};
  const wanted = overridesOf(job);
  if (!container || value === wanted) return null;
  return { spec: { containers: [{ name: 'coordinator', env: [{ name: overridesVariable, value: wanted }] }] } };
}

/** The job file as `thaw run` would read it. Later changes are sent to the coordinator instead. */
function jobText({ metadata, spec }: FineTuneJob): string {
  return stringify({ apiVersion, kind: jobKind, metadata: { name: metadata.name }, spec });
}

/** Address of the coordinator's gRPC server, as host:port, for the operator and for trainers. */
export function coordinatorAddress({ metadata }: FineTuneJob): string {
  return `${roleName(metadata, 'coordinator')}.${metadata.namespace}.svc:${ports.coordinator}`;
}
