// Prints the pod logs of a job or sweep, merged by time. After a job's pods are deleted, its logs are read from the
// workspace.

import { setTimeout as delay } from 'node:timers/promises';
import { terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { defaultClaim, resultFolder } from '@thaw/cluster/names.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { withTemporaryFolder } from '@thaw/common/system/write-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { Stopping } from '@thaw/terminal/command/signals.ts';
import { unlessStopped } from '@thaw/terminal/command/unless-stopped.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { LogSelection } from '../job-control/run-handle.ts';
import { openLogFiles, processesIn, requireLog, type TimedLine } from '../logs/log-files.ts';
import type { Printer } from '../logs/print-logs.ts';
import { type ClusterObject, isSweep, type ObjectRef } from './cluster-job.ts';
import { followPodLogs, isSelectedPod, type LoggedPod, podsOf, readPodLogs } from './pod-logs.ts';
import { watchObject } from './watch-object.ts';
import { withWorkspace } from './workspace/with-workspace.ts';

/** Polling interval for new pods, and the time that lines are buffered to sort them across pods. */
const podsMilliseconds = 3000;
const linesMilliseconds = 300;

/** Prints or follows the logs. `found` is the job or sweep on the cluster, or null if the job was deleted. */
export async function printPodLogs(
  world: World,
  { named, found }: { readonly named: ObjectRef; readonly found: ClusterObject | null },
  { trainer, follow }: LogSelection,
  print: Printer,
): Promise<void> {
  const { kubectl } = named;
  const pods = found ? await podsOf(kubectl, found) : [];
  if (found && follow && terminalCondition(found) === null) {
    await unlessStopped(world, (stopping) => followPods(named, found, { trainer, stopping }, print), kubectl.close);
  } else if (pods.length > 0) print(await readPodLogs(kubectl, trainerPods(pods, trainer)));
  else if (found && isSweep(found)) {
    const next = `\`${world.command} logs ${named.name}-1 --kube${kubectl.flags}\` shows the stored logs of the first trial`;
    throw new ThawError('SourceNotFound', `no trial of ${named.name} has pods now; ${next}`);
  } else print(await storedLogs(world, named, found ? claimOf(found) : defaultClaim, trainer));
}

/** The pods of one trainer, or all. Throws SourceNotFound for a trainer that does not exist. */
function trainerPods(pods: readonly LoggedPod[], trainer: string | undefined): readonly LoggedPod[] {
  const found = pods.filter((one) => isSelectedPod(one, trainer));
  if (found.length > 0) return found;
  const available = pods.map(({ process }) => process).join(', ');
  throw new ThawError('SourceNotFound', `found no pod for ${trainer}; available: ${available}`);
}

async function followPods(
  named: ObjectRef,
  first: ClusterObject,
  { trainer, stopping }: { readonly trainer: string | undefined; readonly stopping: Stopping },
  print: Printer,
): Promise<void> {
  const followed = followPodLogs(named.kubectl);
  const watched = watchObject(named, first);
  let polledAt = Number.NEGATIVE_INFINITY;
  let pods: readonly LoggedPod[] = [];
  try {
    while (!stopping.isRequested) {
      const isOver = watched.now === null || terminalCondition(watched.now) !== null;
      if (isOver || performance.now() - polledAt > podsMilliseconds) {
        polledAt = performance.now();
        pods = (await podsOf(named.kubectl, watched.now ?? first)).filter((one) => isSelectedPod(one, trainer));
        if (isOver) await followed.catchUp(pods);
        else followed.take(pods);
      }
      await delay(linesMilliseconds);
      print(followed.lines());
      if (isOver) return;
    }
  } finally {
    watched.stop();
    named.kubectl.close();
  }
}

async function storedLogs(
  world: World,
  { kubectl, name }: ObjectRef,
  claim: string,
  trainer?: string,
): Promise<TimedLine[]> {
  return withTemporaryFolder('logs', async (folder) => {
    await withWorkspace(world, kubectl, { claim }, async (workspace) => {
      const { logs } = resultFiles(resultFolder(workspace.namespace, name));
      await workspace
        .download(logs, false, { root: folder, unfinished: folder, digests: async (files) => files.map(() => null) })
        .catch((cause: unknown) => {
          throw new ThawError('SourceNotFound', `${name} has no pods any more, and no logs in pvc/${claim}`, { cause });
        });
    });
    if (trainer !== undefined) requireLog(await processesIn(folder), trainer);
    return await openLogFiles(folder, trainer ?? null).read();
  });
}
