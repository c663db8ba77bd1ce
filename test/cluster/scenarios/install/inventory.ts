// Lists all objects in a cluster, one per line. Comparing two lists shows what a command added, removed or changed.

import { createHash } from 'node:crypto';
import { kubectl } from '../../kubectl.ts';

interface Listed {
  readonly kind: string;
  readonly metadata: Readonly<Record<string, unknown>> & { readonly name: string; readonly namespace?: string };
  readonly status?: unknown;
}

/** Objects that controllers create and change on their own. */
const passing =
  /^(events|leases|endpoints|endpointslices|pods|replicasets|nodes|componentstatuses|persistentvolumes|podmetrics|nodemetrics|ipaddresses|csinodes|apiservices)(\.|$)/;
const changing = ['resourceVersion', 'managedFields', 'generation', 'annotations'];

/** Digests of each object's content, by kind, namespace and name. */
export async function inventory(): Promise<ReadonlyMap<string, string>> {
  const kinds = (await kubectl('api-resources', '--verbs=list', '-o', 'name')).split('\n').filter(Boolean);
  const wanted = [...new Set(kinds)].filter((kind) => !passing.test(kind));
  const text = await kubectl('get', wanted.join(','), '--all-namespaces', '-o', 'json');
  const { items } = JSON.parse(text) as { readonly items: readonly Listed[] };
  return new Map(
    items.map(({ status: _status, ...object }) => {
      const { kind, metadata } = object;
      const lasting = Object.fromEntries(Object.entries(metadata).filter(([key]) => !changing.includes(key)));
      const digest = createHash('sha256').update(JSON.stringify({ ...object, metadata: lasting }));
      return [`${kind} ${metadata.namespace ?? ''}/${metadata.name}`, digest.digest('hex')];
    }),
  );
}

/** `+ Deployment team/thaw-operator`; `~` where it was changed. */
export function differences(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): string[] {
  const gone = [...before.keys()].filter((id) => !after.has(id)).map((id) => `- ${id}`);
  const others = [...after].flatMap(([id, digest]) => {
    if (!before.has(id)) return [`+ ${id}`];
    return before.get(id) === digest ? [] : [`~ ${id}`];
  });
  return [...gone, ...others].sort();
}
