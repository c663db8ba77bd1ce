// Finds the PersistentVolumeClaim of a job's workspace. A missing claim is created as the operator would create it, so
// that data can be uploaded before the first job.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { defaultClaim } from '@thaw/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Settings } from '@thaw/operator/objects/settings.ts';
import { workspaceObjects } from '@thaw/operator/objects/workspace.ts';
import type { Kubectl } from '../kubectl.ts';

interface Claim {
  readonly metadata: { readonly namespace: string };
}

/** Returns the claim's namespace, which may come from the kubectl context, or null if the claim does not exist. */
export async function namespaceOfClaim(kubectl: Kubectl, claim: string): Promise<string | null> {
  const found = await kubectl.run(['get', 'persistentvolumeclaims', claim, '--ignore-not-found', '--output=json']);
  return found.trim() === '' ? null : (JSON.parse(found) as Claim).metadata.namespace;
}

/** Creates the claim and returns its namespace. Throws SourceNotFound for any claim but the default one. */
export async function makeClaim(kubectl: Kubectl, claim: string, settings: Settings): Promise<string> {
  if (claim !== defaultClaim) {
    const expected = `create the claim named in spec.workspace.pvc; only ${defaultClaim} is created automatically`;
    throw new ThawError('SourceNotFound', `found no PersistentVolumeClaim ${claim}; ${expected}`);
  }
  // The manifest does not depend on a job, and kubectl chooses the namespace.
  const [object] = workspaceObjects({ spec: {}, metadata: {} } as FineTuneJob, settings);
  const created = await kubectl.run(['create', '--filename=-', '--output=json'], { input: JSON.stringify(object) });
  return (JSON.parse(created) as Claim).metadata.namespace;
}
