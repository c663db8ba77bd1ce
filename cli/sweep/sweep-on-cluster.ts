// Implements `thaw run SWEEP --kube`: applies the sweep to the cluster with its job inlined. The operator runs the
// trials, and `thaw status` shows the progress.

import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { fieldOverrides } from '@thaw/terminal/command/options.ts';
import { unlessStopped } from '@thaw/terminal/command/unless-stopped.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { activeObject, applyObject } from '../cluster/apply-job.ts';
import { sweepResource } from '../cluster/cluster-job.ts';
import { createKubectl } from '../cluster/kubectl.ts';
import type { RunOptions } from '../commands/run-options.ts';
import { errorText } from '../error-text.ts';
import { readSweepFile } from './read-sweep.ts';

/** Applies the sweep and returns the exit status. */
export async function sweepOnCluster(world: World, file: string, options: RunOptions): Promise<number> {
  try {
    const { trainers } = options;
    const set = [...fieldOverrides(options), ...(trainers === undefined ? [] : [`trainers.replicas=${trainers}`])];
    const { sweep, given } = parseSweep(await readSweepFile(world, file, { set, folds: options.folds }));
    const { name, namespace } = sweep.metadata;
    const kubectl = createKubectl(world, { ...options, namespace: options.namespace ?? namespace });
    const named = { name, resource: sweepResource, kubectl };
    const apply = async (): Promise<FineTuneSweep> => {
      const remedy = '--overwrite deletes it with its trials and starts over';
      return applyObject(named, given, await activeObject<FineTuneSweep>(named, options.overwrite, remedy));
    };
    const applied = await unlessStopped(world, apply, kubectl.close);
    if (applied === null) return 130;
    const statusCommand = `${world.command} status ${name} --kube${kubectl.flags} --watch`;
    if (options.json)
      writeText(world.stdout, `${JSON.stringify({ kind: 'sweepApplied', name, watchCommand: statusCommand })}\n`);
    else writeText(world.stdout, `${name}: sweep submitted to the cluster\nnext: ${statusCommand}\n`);
    return 0;
  } catch (thrown) {
    writeText(world.stderr, errorText(thrown, world.command));
    return 1;
  }
}
