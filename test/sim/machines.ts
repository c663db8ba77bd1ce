// The machines of simulated trainers. Trainers on one machine exchange data through shared memory, as real ones do.
// Some have no shareable file, and a dead process's memory is readable only by those that already opened it.

import type { MachineMemory, PeerMemory } from '@thaw/training/collective/machine-memory.ts';
import type { MemoryFile } from '@thaw/training/collective/memory-file.ts';
import {
  filePosition,
  labelIn,
  labels,
  type SharedMemory,
  stepBuffers,
} from '@thaw/training/collective/shared-buffers.ts';
import type { TrainerProcess } from './trainer-process.ts';
import type { World } from './world.ts';

interface SharedRegion {
  readonly owner: TrainerProcess;
  readonly memory: SharedMemory;
}

export class Machines {
  readonly #world: World;
  /** Shared memory by descriptor. Descriptors are never reused here. */
  readonly #lent: SharedRegion[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Null where every trainer has a machine of its own. */
  machineOf({ pid }: TrainerProcess): MachineMemory | null {
    const { machines } = this.#world.scenario;
    return machines === 0 ? null : { machine: BigInt(1 + (pid % machines)), open: () => this.#open() };
  }

  /** Returns the file that exposes the memory to others, or null if the system provides none. */
  lend(owner: TrainerProcess, memory: SharedMemory): MemoryFile | null {
    const { machines, fileless } = this.#world.scenario;
    if (machines === 0 || this.#world.chance('disk').happens(fileless)) return null;
    const descriptor = this.#lent.push({ owner, memory }) - 1;
    return { descriptor, name: BigInt(descriptor) };
  }

  #open(): PeerMemory {
    const opened = new Set<SharedRegion>();
    return {
      view: ({ descriptor }, position, bytes) => {
        const lent = this.#lent[descriptor];
        if (!lent || !(lent.owner.isAlive || opened.has(lent)))
          throw new Error(`no process shares descriptor ${descriptor}`);
        opened.add(lent);
        return partOf(lent.memory, position, bytes / 4);
      },
      close: () => opened.clear(),
    };
  }
}

/** Returns the shared file's contents at a position. */
function partOf(memory: SharedMemory, position: number, length: number): Int32Array {
  for (const step of [0, 1]) {
    if (position === labels.position(step)) return labelIn(memory, step);
    for (const [place, vector] of Object.entries(stepBuffers(memory, step))) {
      const start = (position - filePosition(memory, place as 'parts' | 'sums', step)) / 4;
      if (start >= 0 && start < vector.length) return vector.subarray(start, start + length);
    }
  }
  throw new Error(`no data at position ${position}`);
}
