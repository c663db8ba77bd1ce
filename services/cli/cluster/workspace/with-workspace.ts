// Gives a command a workspace: finds the image, opens a pod, and deletes it whatever happens, also after Ctrl-C.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Settings } from '@thaw/operator/objects/settings.ts';
import { watchSignals } from '../../processes/signals.ts';
import { writeText } from '../../view/write-text.ts';
import type { World } from '../../world.ts';
import type { Kubectl } from '../kubectl.ts';
import { makeClaim, namespaceOfClaim } from './claim.ts';
import type { Workspace } from './open-workspace.ts';
import { podUsers, readSettings } from './operator-settings.ts';
import { withWorkspacePod } from './workspace-pod.ts';

export interface WorkspacePlace {
  readonly claim: string;
  /** Image of the pod; absent: the operator's. */
  readonly image?: string | undefined;
  /** Whether to make the claim where there is none. */
  readonly isMade?: boolean;
  /** Called with the reason why the pod is not there yet; by default it is written to stderr. */
  readonly waiting?: (why: string) => void;
}

/**
 * Runs `work` with the workspace. Throws Cancelled after Ctrl-C, and SourceNotFound where there is no such workspace.
 */
export async function withWorkspace<T>(
  world: World,
  kubectl: Kubectl,
  { claim, image: given, isMade = false, waiting = (why) => void writeText(world.stderr, `${why}\n`) }: WorkspacePlace,
  work: (workspace: Workspace) => Promise<T>,
): Promise<T> {
  const found = await namespaceOfClaim(kubectl, claim);
  if (found === null && !isMade) {
    throw new ThawError('SourceNotFound', `found no PersistentVolumeClaim ${claim} there, so no job has left anything`);
  }
  const settings = found === null || given === undefined ? await readSettings(kubectl, given) : null;
  const image = given ?? settings?.image ?? '';
  const users = settings?.podUsers ?? (await podUsers(kubectl));
  const namespace = found ?? (await makeClaim(kubectl, claim, settings as Settings));
  const { imagePullSecrets = [], architecture = null } = settings ?? {};
  const stopping = watchSignals(world.env);
  const stopped = stopping.requested.then((signal): never => {
    throw new ThawError('Cancelled', `${signal}; the same command goes on from there`);
  });
  stopped.catch(() => undefined);
  try {
    const place = { namespace, claim, image, architecture, users, imagePullSecrets, waiting, stopped };
    return await withWorkspacePod(kubectl, place, work);
  } finally {
    stopping.release();
  }
}
