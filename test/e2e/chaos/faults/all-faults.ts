// Lists all faults, and finds those that this machine and user can inject.

import type { SimulatedBucket } from '../../../support/s3/simulated-bucket.ts';
import type { Fault } from '../fault.ts';
import { deniedPrefix } from './denied-prefix.ts';
import { engineFaults } from './engine.ts';
import { fullCache, fullOutput } from './full-disk.ts';
import { lateLink } from './late-link.ts';
import { cutLink, cutRoute, lossyLink, slowNetwork } from './links.ts';
import { memoryLimit } from './memory-limit.ts';
import { scale } from './scale.ts';
import {
  killAll,
  killBroker,
  killCoordinator,
  killOne,
  killServer,
  leaveAll,
  leaveOne,
  loseNode,
  stopBroker,
  stopCoordinator,
  stopOne,
  stopServer,
} from './signals.ts';

/** killOne is listed twice, because a killed trainer is the most common fault. */
const allFaults: readonly Fault[] = [
  ...[killOne, killOne, killAll, leaveOne, leaveAll, stopOne, scale],
  ...[killCoordinator, stopCoordinator, killBroker, stopBroker],
  ...[killServer, stopServer, cutRoute, loseNode],
  ...[cutLink, lossyLink, lateLink, slowNetwork, memoryLimit, fullOutput, fullCache],
  ...engineFaults,
];

/** Lists the faults in a fixed order, so a seed selects the same faults on machines with equal capabilities. */
export async function possibleFaults(
  bucket: SimulatedBucket,
): Promise<{ readonly possible: readonly Fault[]; readonly missing: string[] }> {
  const possible: Fault[] = [];
  const missing = new Set<string>();
  for (const fault of [...allFaults, deniedPrefix(bucket)]) {
    if (await fault.isPossible()) possible.push(fault);
    else missing.add(fault.kind);
  }
  return { possible, missing: [...missing] };
}
