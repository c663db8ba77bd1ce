// Watches for other operators to determine which jobs and sweeps this operator manages.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { managerName } from '@thaw/cluster/names.ts';
import { nameLabel } from '@thaw/cluster/watched-namespaces.ts';
import { type MirrorOptions, mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import { isLeftToOther } from '../core/other-operators.ts';
import type { Deployment } from '../objects/kubernetes.ts';

type Namespaced = Pick<FineTuneJob, 'metadata'>;

interface OwnJobsOptions extends Pick<MirrorOptions<Deployment>, 'api' | 'log' | 'signal'> {
  readonly onlyNamespace: string | null;
  readonly ownNamespace: string;
}

export interface OwnJobs {
  isOwn(object: Namespaced): boolean;
  /** Filters `all` to the objects that this operator manages. */
  own<T extends Namespaced>(all: ReadonlyMap<string, T>): ReadonlyMap<string, T>;
  /** Resolves once the Deployments of all operators have been listed. */
  readonly filled: Promise<void>;
}

export function ownJobs({ api, log, signal, onlyNamespace, ownNamespace }: OwnJobsOptions): OwnJobs {
  const [path, labelSelector] = [pathOf('Deployment', onlyNamespace), `${nameLabel}=${managerName}`];
  const { objects, filled } = mirror<Deployment>({ api, path, labelSelector, changed: () => undefined, log, signal });
  const isOwn: OwnJobs['isOwn'] = ({ metadata }) => !isLeftToOther(metadata.namespace, ownNamespace, objects.values());
  return { isOwn, own: (all) => new Map([...all].filter(([, one]) => isOwn(one))), filled };
}
