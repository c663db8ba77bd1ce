// The Kubernetes-only fields of a job file: pod placement and resources, deadline and cleanup. A local `thaw run`
// ignores them, and none affects the trained weights.

import { oneOf } from '@thaw/common/schema/fields.ts';
import { z } from 'zod';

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
      'expected a Kubernetes quantity such as 2, "500m" or "4Gi"',
    ),
]);

const quantities = (meaning: string) => z.record(z.string(), quantity).describe(meaning);

const toleration = z.strictObject({
  key: z
    .string()
    .max(317)
    .describe('Taint key. If omitted, the operator must be Exists, and all keys match.')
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
      optional: z.boolean().describe(`Whether the pod may start without the ${what}.`).optional(),
    })
    .describe(`All keys of a ${what}.`);

const environmentSource = oneOf({ secretRef: source('Secret'), configMapRef: source('ConfigMap') });

/** Fields of the coordinator's pod, each trainer's and each preprocessing pod's. */
export const podFields = {
  resources: z
    .strictObject({
      requests: quantities('Minimum resources that the node must provide.').optional(),
      limits: quantities('Maximum resources that the container may use.').optional(),
    })
    .optional()
    .describe(
      'CPU, memory and other container resources. Trainers default to the estimate of `thaw plan`, ' +
        'and their caches use part of their memory and disk.',
    ),
  nodeSelector: z.record(z.string(), z.string()).optional().describe('Labels that a node must have to run the pod.'),
  tolerations: z.array(toleration).max(64).optional().describe('Node taints that the pod tolerates.'),
  priorityClassName: name("The pod's PriorityClass, which controls preemption.").optional(),
  serviceAccountName: name(
    'ServiceAccount with a workload identity on EKS, GKE or AKS. No Kubernetes API token is mounted.',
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
      "A pod template merged into the operator's. Maps are merged by key, named items (containers, volumes, " +
        'env) by name, and other lists are replaced.',
    ),
} as const;

export const coordinatorSchema = z
  .strictObject(podFields)
  .describe('Settings for the coordinator pod, which reads the sources and writes the trained model. Kubernetes only.');

export const preprocessingSchema = z
  .strictObject({
    replicas: z
      .int()
      .min(0)
      .max(256)
      .optional()
      .describe('Number of pods; 0 leaves the copies to the trainers. Default: the number that `thaw plan` shows.'),
    timeoutSeconds: z
      .int()
      .min(1)
      .max(86_400)
      .optional()
      .describe('The trainers start and make the missing copies after this long without progress. Default: 600.'),
    ...podFields,
  })
  .describe(
    'Settings for the pods without GPUs that make the compact copies of a staged video job before its trainers ' +
      'start. Kubernetes only.',
  );

export const workspaceSchema = z
  .strictObject({
    pvc: name(
      'PersistentVolumeClaim for the output folder (jobs/NAMESPACE/NAME), checkpoints and file: sources. ' +
        'Default: the claim named thaw, which is created if missing. Jobs never delete the claim.',
    ).optional(),
  })
  .describe('Storage for trained models, checkpoints and uploaded data. Kubernetes only.');

/** Fields of `spec` that control a job's lifecycle, not its computation. */
export const lifecycleFields = {
  suspend: z
    .boolean()
    .default(false)
    .describe('Set to true to save a checkpoint and delete all pods, and back to false to resume. Kubernetes only.'),
  activeDeadlineSeconds: z
    .int()
    .min(1)
    .max(2 ** 31 - 1)
    .optional()
    .describe('The job fails after running for this many seconds, excluding time spent suspended. Kubernetes only.'),
  ttlSecondsAfterFinished: z
    .int()
    .min(0)
    .max(2 ** 31 - 1)
    .optional()
    .describe(
      'Deletes the FineTuneJob this many seconds after it finishes. The trained model is kept. Default: never. ' +
        'Kubernetes only.',
    ),
} as const;
