// Gives a command access to a workspace: finds the image, starts a pod and always deletes it, even after Ctrl-C.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Settings } from '@thaw/operator/objects/settings.ts';
import { watchSignals } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { Kubectl } from '../kubectl.ts';
import { makeClaim, namespaceOfClaim } from './claim.ts';
import type { Workspace } from './open-workspace.ts';
import { podUsers, readSettings } from './operator-settings.ts';
import { withWorkspacePod } from './workspace-pod.ts';

export interface WorkspaceAccess {
  readonly claim: string;
  /** The pod's image. Defaults to the operator's. */
  readonly image?: string | undefined;
  /** Whether to create the claim if it is missing. */
  readonly isMade?: boolean;
  /** Called with the reason why the pod is not ready. By default the reason is written to stderr. */
  readonly waiting?: (why: string) => void;
}

/**
 * Runs `work` with the workspace. Throws Cancelled after Ctrl-C, and SourceNotFound where there is no such workspace.
 */
export async function withWorkspace<T>(
  world: World,
  kubectl: Kubectl,
  { claim, image: given, isMade = false, waiting = (why) => void writeText(world.stderr, `${why}\n`) }: WorkspaceAccess,
  work: (workspace: Workspace) => Promise<T>,
): Promise<T> {
  const found = await namespaceOfClaim(kubectl, claim);
  if (found === null && !isMade) {
    throw new ThawError('SourceNotFound', `found no PersistentVolumeClaim ${claim}, so there is no job output`);
  }
  const settings = found === null || given === undefined ? await readSettings(kubectl, given) : null;
  const image = given ?? settings?.image ?? '';
  const users = settings?.podUsers ?? (await podUsers(kubectl));
  const namespace = found ?? (await makeClaim(kubectl, claim, settings as Settings));
  const { imagePullSecrets = [], architecture = null } = settings ?? {};
  const stopping = watchSignals(world.env);
  const stopped = stopping.requested.then((signal): never => {
    throw new ThawError('Cancelled', `${signal}; rerun the command to resume`);
  });
  stopped.catch(() => undefined);
  try {
    const podOptions = { namespace, claim, image, architecture, users, imagePullSecrets, waiting, stopped };
    return await withWorkspacePod(kubectl, podOptions, work);
  } finally {
    stopping.release();
  }
}
