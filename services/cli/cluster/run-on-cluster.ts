// Implements `thaw run JOB --kube`: trains on the cluster and shows progress like a local run. Closing the view does
// not stop the job.

import path from 'node:path';
import { type FineTuneJob, isRepeating } from '@thaw/common/cluster/fine-tune-job.ts';
import { fileSources } from '@thaw/common/cluster/job-sources.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ParsedJob, parseJobFile } from '@thaw/common/job/parse.ts';
import { type FieldOptions, fieldsOf, readJobText } from '../arguments/options.ts';
import { refused } from '../commands/run-ending.ts';
import { asTyped } from '../error-text.ts';
import { type Stopping, watchSignals } from '../processes/signals.ts';
import type { RunEnding, RunView } from '../view/run-view.ts';
import type { World } from '../world.ts';
import { type ApplyOptions, applyJob } from './apply-job.ts';
import { type Named, nameInFile } from './cluster-job.ts';
import { endingOnCluster, leftEnding } from './ending-on-cluster.ts';
import { followOnCluster } from './follow-on-cluster.ts';
import type { ClusterPlace } from './kubectl.ts';
import { runNow } from './repeated-runs.ts';

/** `view`: opens the view. */
export async function trainOnCluster(
  world: World,
  job: string,
  options: ClusterPlace & ApplyOptions & FieldOptions,
  view: () => RunView,
): Promise<RunEnding> {
  const stopping = watchSignals(world.env);
  try {
    const parsed = parseJobFile(await readJobText(path.resolve(world.cwd, job)), job, fieldsOf(options));
    const named = nameInFile(world, parsed, options);
    // Rejects sources that cannot exist in a workspace.
    fileSources(parsed);
    const begun = applyJob(named, parsed, options).then((found) =>
      isRepeating(found) ? runNow(named, found) : { named, found },
    );
    const run = await Promise.race([begun, refusedBySignal(named, stopping)]);
    return await followed(world, run.named, { applied: run.found, parsed, view: view(), stopping });
  } catch (thrown) {
    const { code, message } = typedError(world, thrown);
    return code === 'Cancelled'
      ? { kind: 'cancelled', kept: message }
      : refused({ code, message }, 'Nothing was started.');
  } finally {
    stopping.release();
  }
}

/** Rewrites the commands suggested in an error to match how Thaw was invoked. */
function typedError({ command }: World, thrown: unknown): Pick<ThawError, 'code' | 'message'> {
  const { code, message } = toThawError(thrown);
  return { code, message: asTyped(message, command) };
}

/** Throws Cancelled once the user asks to stop. */
async function refusedBySignal({ name, kubectl }: Named, { requested }: Stopping): Promise<never> {
  const signal = await requested;
  const how = `\`thaw status ${name} --kube${kubectl.flags}\` shows whether the cluster accepted the job`;
  throw new ThawError('Cancelled', `${signal}; ${how}`);
}

interface Begun {
  readonly applied: FineTuneJob;
  readonly parsed: ParsedJob;
  readonly view: RunView;
  readonly stopping: Stopping;
}

async function followed(world: World, named: Named, begun: Begun): Promise<RunEnding> {
  try {
    const heard = await followOnCluster(named, begun.applied, begun);
    return begun.stopping.asked ? leftEnding(world, named) : await endingOnCluster(world, named, { ...begun, heard });
  } catch (thrown) {
    const how = `\`${world.command} status ${named.name} --kube${named.kubectl.flags}\` shows its progress`;
    return refused(typedError(world, thrown), `The job is on the cluster; ${how}.`);
  }
}
