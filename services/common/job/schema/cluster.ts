// Fields of a job file that only a cluster reads: where its pods run and with what, how long it may take, what becomes
// of it afterwards. `thaw run` on a machine passes over all of them, and none of them changes the result.

import { z } from 'zod';
import { oneOf } from './fields.ts';

const name = (meaning: string) =>
  z
    .string()
    .regex(/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/, 'expected the name of a Kubernetes object')
    .describe(meaning);

const quantity = z.union([
  z.int().min(0),
  z
    .string()
    .max(32)
    .regex(
      /^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$/,
      'expected a quantity of Kubernetes such as 2, "500m" or "4Gi"',
    ),
]);

const quantities = (meaning: string) => z.record(z.string(), quantity).describe(meaning);

const toleration = z.strictObject({
  key: z
    .string()
    .max(317)
    .describe('Key of the taint; without one every key is meant, with operator Exists.')
    .optional(),
  operator: z.enum(['Equal', 'Exists']).describe('How value is compared. Default: Equal.').optional(),
  value: z.string().max(63).describe('Value of the taint.').optional(),
  effect: z.enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute']).describe('Default: every effect.').optional(),
  tolerationSeconds: z.int().min(0).describe('How long a pod stays on a node with such a taint.').optional(),
});

const source = (what: string) =>
  z
    .strictObject({
      name: name(`Name of the ${what}.`),
      optional: z.boolean().describe('Whether the pod also starts without it.').optional(),
    })
    .describe(`All keys of a ${what}.`);

const environmentSource = oneOf({ secretRef: source('Secret'), configMapRef: source('ConfigMap') });

/** Fields that the coordinator's pod has, and each trainer's. */
export const podFields = {
  resources: z
    .strictObject({
      requests: quantities('What the node has to have free.').optional(),
      limits: quantities('Most that the container gets.').optional(),
    })
    .optional()
    .describe(
      "As in a pod. A trainer's default is what `thaw plan` estimates; caches fill a part of its memory and disk.",
    ),
  nodeSelector: z.record(z.string(), z.string()).optional().describe('Labels that a node has to have.'),
  tolerations: z.array(toleration).max(64).optional().describe('Taints that its nodes may have.'),
  priorityClassName: name('Who is preempted for whom.').optional(),
  serviceAccountName: name(
    'For roles of a cloud (IRSA, workload identity). No API token of the cluster is mounted.',
  ).optional(),
  envFrom: z
    .array(environmentSource)
    .max(32)
    .optional()
    .describe(
      'Environment variables from Secrets and ConfigMaps. Only the coordinator needs AWS_ACCESS_KEY_ID or HF_TOKEN.',
    ),
  template: z
    .record(z.string(), z.unknown())
    .optional()
    .describe(
      "A pod template that is laid over the operator's: maps are merged, named items (containers, volumes, " +
        'env) by name, and other lists are replaced.',
    ),
} as const;

export const coordinatorSchema = z
  .strictObject(podFields)
  .describe('The pod of the coordinator: it reads the sources and writes the result. Only on Kubernetes.');

export const workspaceSchema = z
  .strictObject({
    pvc: name(
      'PersistentVolumeClaim that holds the result (jobs/NAMESPACE/NAME), snapshots, and data by file:. Default: the ' +
        'one called thaw, made where there is none. No job removes it.',
    ).optional(),
  })
  .describe('Where results, snapshots and uploaded data lie. Only on Kubernetes.');

/** Fields of `spec` that say when a job runs, not what it computes. */
export const lifeFields = {
  suspend: z
    .boolean()
    .default(false)
    .describe('true: training is stored and every pod goes; false: it goes on from there. Only on Kubernetes.'),
  activeDeadlineSeconds: z
    .int()
    .min(1)
    .max(2 ** 31 - 1)
    .optional()
    .describe('The job fails when it has run for so long, time in suspension not counted. Only on Kubernetes.'),
  ttlSecondsAfterFinished: z
    .int()
    .min(0)
    .max(2 ** 31 - 1)
    .optional()
    .describe('The object is removed so long after the end; the result stays. Default: never. Only on Kubernetes.'),
} as const;
