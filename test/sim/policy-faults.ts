// Faults of GPUs, nodes and objects, to which the failure policy must respond without failing the job.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { PolicyFaultKind } from './scenario.ts';
import type { World } from './world.ts';

/** Milliseconds. */
const compilation = [70_000, 200_000] as const;
const denial = [1000, 20_000] as const;
/** The hang timeout of a trainer whose batches have been slow. */
const detectionMillisecondsMax = 400_000;

export class PolicyFaults {
  readonly #world: World;
  readonly #injected = new Set<PolicyFaultKind>();
  /** The faults of the next trainers that start. */
  readonly atStart: ('noGpu' | 'otherDriver')[] = [];
  /** The time by which these faults may delay the job. */
  delayMilliseconds = 0;
  deniedUntil = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Every fourth sample is under the prefix. */
  isDenied(index: number): boolean {
    return index % 4 === 0 && this.#world.time.now < this.deniedUntil;
  }

  /** Only a denial occurs more than once, because a fault that follows a job to every trainer fails it. */
  inject(kind: PolicyFaultKind): void {
    const { trainers, journal, time, scenario, chance, draw } = this.#world;
    if (trainers.size === 0 || (this.#injected.has(kind) && kind !== 'denyPrefix')) return;
    this.#injected.add(kind);
    const victim = chance('devices').pick([...trainers.values()]);
    switch (kind) {
      case 'hang':
        journal.fault(kind, victim.name, 'will hang in its next GPU call');
        victim.nextCall = 'hang';
        this.delayMilliseconds += detectionMillisecondsMax;
        return;
      case 'longCompile':
        victim.nextCall = draw('devices', compilation);
        journal.fault(kind, victim.name, `will compile for ${victim.nextCall / 1000} s`);
        this.delayMilliseconds += victim.nextCall;
        return;
      case 'badNodes':
        journal.fault(kind, 'launcher', 'will start trainers on nodes without a GPU');
        this.atStart.push('noGpu');
        // Two errors rightly fail a job that is scaled to two trainers.
        if (scenario.plan.replicas > 2 && scenario.plan.shards > 2 && !scenario.faults.includes('scale'))
          this.atStart.push('noGpu');
        return;
      case 'otherDriver':
        if (!this.#world.disk.state?.engine) return;
        journal.fault(kind, 'launcher', 'will start trainers with another driver');
        this.atStart.push('otherDriver', 'otherDriver');
        return;
      case 'denyPrefix':
        this.deniedUntil = Math.max(this.deniedUntil, time.now + draw('devices', denial));
        journal.fault(kind, 'bucket', `denies a prefix until ${this.deniedUntil / 1000} s`);
        return;
      default:
        assertNever(kind, 'fault');
    }
  }
}
