// Image pull Secrets for private registries. The operator's settings name them for all job pods, and they must exist in
// each job's namespace. A job's own pod template takes precedence.

import type { KubernetesObject } from './kubernetes.ts';
import type { Settings } from './settings.ts';

interface PodSpec {
  readonly imagePullSecrets?: readonly { readonly name: string }[];
}

/** The field `imagePullSecrets` for the spec of a pod; empty if no Secrets are set. */
export function pullSecretsOf({ imagePullSecrets: names }: Pick<Settings, 'imagePullSecrets'>): PodSpec {
  return names.length === 0 ? {} : { imagePullSecrets: names.map((name) => ({ name })) };
}

/** Adds the pull secrets to a Deployment's pods; other objects stay as they are. */
export function withPullSecrets(object: KubernetesObject, settings: Settings): KubernetesObject {
  if (object.kind !== 'Deployment') return object;
  const { spec } = object as KubernetesObject & { readonly spec: { readonly template: { readonly spec: PodSpec } } };
  const template = { ...spec.template, spec: { ...pullSecretsOf(settings), ...spec.template.spec } };
  return { ...object, spec: { ...spec, template } } as KubernetesObject;
}
