// The shared context that connects all components of a simulated run.

import type { Checks } from './checks.ts';
import type { CoordinatorProcess } from './coordinator-process.ts';
import type { Disk } from './disk.ts';
import type { FrameNetwork } from './frame-network.ts';
import type { Journal } from './journal.ts';
import type { Launcher } from './launcher.ts';
import type { Machines } from './machines.ts';
import type { PolicyFaults } from './policy-faults.ts';
import type { Purpose, SeededRandom } from './random.ts';
import type { Range, Scenario } from './scenario.ts';
import type { TrainerProcess } from './trainer-process.ts';
import type { VirtualTime } from './virtual-time.ts';

export interface World {
  readonly scenario: Scenario;
  readonly time: VirtualTime;
  readonly journal: Journal;
  readonly disk: Disk;
  readonly checks: Checks;
  readonly frames: FrameNetwork;
  readonly machines: Machines;
  readonly policyFaults: PolicyFaults;
  readonly launcher: Launcher;
  readonly coordinator: CoordinatorProcess;
  /** Live trainers, by incarnation. */
  readonly trainers: Map<string, TrainerProcess>;
  /** Milliseconds. */
  draw(purpose: Purpose, range: Range): number;
  chance(purpose: Purpose): SeededRandom;
  /** Samples a process's clock rate relative to true time. */
  clockRate(): number;
}
