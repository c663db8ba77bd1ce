// Implements `thaw run JOB --kube`: trains on the cluster and shows progress like a local run. Closing the view does
// not stop the job.

import { type FineTuneJob, isRepeating } from '@thaw/cluster/fine-tune-job.ts';
import { fileSources } from '@thaw/cluster/job-sources.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { type FieldOptions, fieldOverrides } from '@thaw/terminal/command/options.ts';
import { type Stopping, watchSignals } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { parseFile } from '../commands/prepare-file.ts';
import { refused } from '../commands/run-ending.ts';
import { withCommandName } from '../error-text.ts';
import type { RunEnding, RunView } from '../view/run-view.ts';
import { type ApplyOptions, applyJob } from './apply-job.ts';
import { nameInFile, type ObjectRef } from './cluster-job.ts';
import { detachedEnding, endingOnCluster } from './ending-on-cluster.ts';
import { followOnCluster } from './follow-on-cluster.ts';
import type { ClusterTarget } from './kubectl.ts';
import { runNow } from './repeated-runs.ts';

/** Applies the job and follows it to its end. `view` opens the progress view once the cluster has accepted the job. */
export async function trainOnCluster(
  world: World,
  job: string,
  options: ClusterTarget & ApplyOptions & FieldOptions,
  view: () => RunView,
): Promise<RunEnding> {
  const stopping = watchSignals(world.env);
  try {
    const parsed = await parseFile(world, job, options);
    const named = nameInFile(world, parsed, options);
    // Rejects sources that cannot exist in a workspace.
    fileSources(parsed);
    const started = applyJob(named, parsed, options).then((found) =>
      isRepeating(found) ? runNow(named, found) : { named, found },
    );
    const run = await Promise.race([started, rejectOnSignal(named, stopping)]);
    return await followToEnd(world, run.named, {
      applied: run.found,
      parsed,
      set: fieldOverrides(options),
      view: view(),
      stopping,
    });
  } catch (thrown) {
    const { code, message } = withInvokedCommand(world, thrown);
    return code === 'Cancelled'
      ? { kind: 'cancelled', kept: message }
      : refused({ code, message }, 'Nothing was started.');
  } finally {
    stopping.release();
  }
}

/** Rewrites the commands suggested in an error to match how Thaw was invoked. */
function withInvokedCommand({ command }: World, thrown: unknown): Pick<ThawError, 'code' | 'message'> {
  const { code, message } = toThawError(thrown);
  return { code, message: withCommandName(message, command) };
}

/** Throws Cancelled once the user asks to stop. */
async function rejectOnSignal({ name, kubectl }: ObjectRef, { requested }: Stopping): Promise<never> {
  const signal = await requested;
  const how = `\`thaw status ${name} --kube${kubectl.flags}\` shows whether the cluster accepted the job`;
  throw new ThawError('Cancelled', `${signal}; ${how}`);
}

interface StartedJob {
  readonly applied: FineTuneJob;
  readonly parsed: ParsedJob;
  readonly set: readonly string[];
  readonly view: RunView;
  readonly stopping: Stopping;
}

async function followToEnd(world: World, named: ObjectRef, started: StartedJob): Promise<RunEnding> {
  try {
    const followed = await followOnCluster(named, started.applied, started);
    return started.stopping.isRequested
      ? detachedEnding(world, named)
      : await endingOnCluster(world, named, { ...started, followed });
  } catch (thrown) {
    const how = `\`${world.command} status ${named.name} --kube${named.kubectl.flags}\` shows its progress`;
    return refused(withInvokedCommand(world, thrown), `The job is on the cluster; ${how}.`);
  }
}
