// Restricts a cluster-wide operator to a list of namespaces. A RoleBinding in each namespace replaces the
// ClusterRoleBinding, so the operator has no permissions elsewhere.

import { onlyNamespaces, servedNamespaces, watchedNamespacesOf } from '@thaw/cluster/watched-namespaces.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ClusterObject } from './manifests.ts';
import { isOperator, namespaceOf, servesAll } from './operators.ts';

/** Namespace names, or null for all namespaces. */
export type ManagedNamespaces = readonly string[] | null;

/** Parses `--for` and checks that the overlay supports it. Throws JobInvalid. */
export function parseManagedNamespaces(text: string, objects: readonly ClusterObject[]): ManagedNamespaces {
  if (!hasClusterWideOperator(objects)) {
    throw new ThawError(
      'JobInvalid',
      '--for: found an overlay without a cluster-wide operator; expected an overlay of deploy/k8s/base',
    );
  }
  if (text === '*') return null;
  const names = servedNamespaces(text);
  if (names?.every((name) => /^[a-z\d]([-a-z\d]*[a-z\d])?$/.test(name))) return names;
  throw new ThawError('JobInvalid', `--for: found "${text}"; expected comma-separated namespaces, or '*' for all`);
}

/** Returns the namespaces that the overlay's installed operator manages, or null (all) if it is not installed. */
export function namespacesManagedBy(
  installed: readonly ClusterObject[],
  objects: readonly ClusterObject[],
): ManagedNamespaces {
  const operator = installed.find(isOperator);
  return operator && hasClusterWideOperator(objects) ? watchedNamespacesOf(operator) : null;
}

function hasClusterWideOperator(objects: readonly ClusterObject[]): boolean {
  return objects.filter(isOperator).some(servesAll);
}

/** Returns the operator's objects, restricted to these namespaces. */
export function restrictToNamespaces(
  objects: readonly ClusterObject[],
  served: ManagedNamespaces,
): readonly ClusterObject[] {
  const operator = objects.find(isOperator);
  if (served === null || !operator) return objects;
  const name = `${operator.metadata.name}-of-${namespaceOf(operator)}`;
  return objects.flatMap((object): ClusterObject[] => {
    if (object.kind === 'ClusterRoleBinding') {
      return served.map((namespace) => ({ ...object, kind: 'RoleBinding', metadata: { name, namespace } }));
    }
    if (object !== operator) return [object];
    const { template } = operator.spec;
    const variable = { name: onlyNamespaces, value: served.join() };
    const containers = template.spec.containers.map((one) => ({ ...one, env: [...(one.env ?? []), variable] }));
    const limited = {
      ...operator,
      spec: { ...operator.spec, template: { ...template, spec: { ...template.spec, containers } } },
    };
    return [limited];
  });
}

/** Returns the role bindings to delete when the managed namespaces change from `before` to `after`. */
export function obsoleteBindings(
  objects: readonly ClusterObject[],
  before: ManagedNamespaces,
  after: ManagedNamespaces,
): readonly ClusterObject[] {
  const idOf = ({ kind, metadata }: ClusterObject): string => `${kind} ${metadata.namespace} ${metadata.name}`;
  const kept = new Set(restrictToNamespaces(objects, after).map(idOf));
  return restrictToNamespaces(objects, before).filter((object) => !kept.has(idOf(object)));
}
