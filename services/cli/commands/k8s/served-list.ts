// Turns the objects of an operator for all namespaces into those of one for a list: a RoleBinding in each namespace
// takes the place of the ClusterRoleBinding, so that it has no right anywhere else.

import { onlyNamespaces, reachOf, servedNamespaces } from '@thaw/common/cluster/operator-reach.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ClusterObject } from './manifests.ts';
import { isOperator, namespaceOf, servesAll } from './operators.ts';

/** Namespaces; null stands for all. */
export type Served = readonly string[] | null;

/** Reads the value of `--for`, for the objects of an overlay. Throws JobInvalid. */
export function servedIn(text: string, objects: readonly ClusterObject[]): Served {
  if (!isForAll(objects)) {
    throw new ThawError(
      'JobInvalid',
      '--for: found an overlay without an operator for all namespaces; expected one over deploy/k8s/base',
    );
  }
  if (text === '*') return null;
  const names = servedNamespaces(text);
  if (names?.every((name) => /^[a-z\d]([-a-z\d]*[a-z\d])?$/.test(name))) return names;
  throw new ThawError(
    'JobInvalid',
    `--for: found "${text}"; expected namespaces with commas between them, or '*' for all`,
  );
}

/** What the operator of an overlay's objects serves, by those that are installed; all where there is none. */
export function servedBy(installed: readonly ClusterObject[], objects: readonly ClusterObject[]): Served {
  const operator = installed.find(isOperator);
  return operator && isForAll(objects) ? reachOf(operator) : null;
}

function isForAll(objects: readonly ClusterObject[]): boolean {
  return objects.filter(isOperator).some(servesAll);
}

/** The objects of an operator that serves these namespaces. */
export function serving(objects: readonly ClusterObject[], served: Served): readonly ClusterObject[] {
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

/** The bindings that an operator had and is not to keep. */
export function withdrawn(objects: readonly ClusterObject[], before: Served, after: Served): readonly ClusterObject[] {
  const idOf = ({ kind, metadata }: ClusterObject): string => `${kind} ${metadata.namespace} ${metadata.name}`;
  const kept = new Set(serving(objects, after).map(idOf));
  return serving(objects, before).filter((object) => !kept.has(idOf(object)));
}
