// Waits until a cancelled job or sweep has ended on a cluster. The operator marks a sweep as ended before it stops the
// trials, and older operators only suspend the sweep.

import { setTimeout as delay } from 'node:timers/promises';
import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { labels } from '@thaw/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import {
  type ClusterObject,
  isSweep,
  type ObjectRef,
  readObject,
  resource,
  terminalCondition,
} from '../cluster/cluster-job.ts';
import { untilObject } from '../cluster/watch-object.ts';

const pollMilliseconds = 1000;
/** How long to wait for the operator to end a suspended sweep. */
const suspendedMilliseconds = 5000;

/**
 * Returns the final state of `cancelled`, the patched job or sweep. Throws NotSupported if the operator only suspends
 * the sweep, or NotRunning if the object is deleted.
 */
export function untilEnded(named: ObjectRef, cancelled: ClusterObject): Promise<ClusterObject> {
  return isSweep(cancelled)
    ? untilSweepEnded(named)
    : untilObject(named, cancelled, (job) => terminalCondition(job) !== null);
}

async function untilSweepEnded(named: ObjectRef): Promise<FineTuneSweep> {
  let suspendedAt = Number.POSITIVE_INFINITY;
  for (;;) {
    const sweep = await readObject<FineTuneSweep>(named);
    if (!sweep) throw new ThawError('NotRunning', `the FineTuneSweep ${named.name} was deleted`);
    if (terminalCondition(sweep) !== null) {
      if (await areTrialsOver(named)) return sweep;
    } else if (conditionOf(sweep, 'Suspended')?.status === 'True') {
      suspendedAt = Math.min(suspendedAt, performance.now());
      if (performance.now() - suspendedAt > suspendedMilliseconds) throw onlySuspended(named);
    }
    await delay(pollMilliseconds);
  }
}

async function areTrialsOver({ name, kubectl }: ObjectRef): Promise<boolean> {
  const text = await kubectl.run(['get', resource, `--selector=${labels.sweep}=${name}`, '--output=json']);
  const { items } = JSON.parse(text) as { readonly items: readonly FineTuneJob[] };
  return items.every((job) => terminalCondition(job) !== null);
}

function onlySuspended({ name }: ObjectRef): ThawError {
  const found = `${name} was suspended but not cancelled, probably because the operator is older than this CLI`;
  return new ThawError('NotSupported', `${found}; upgrade the operator, which will then end the sweep`);
}
