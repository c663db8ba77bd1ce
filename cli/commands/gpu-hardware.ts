// Describes the hardware that GPU estimates assume, from this machine and the command line.

import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import type { Hardware } from '@thaw/plan/gpu-step-time.ts';
import { defaultTopology, type Topology } from '@thaw/schedule/step-time.ts';
import type { Gpu } from '../../packages/setup/gpus.mjs';

interface GivenTopology extends Partial<Omit<Topology, 'coresPerTrainer'>> {
  readonly coresPerTrainer?: number | undefined;
}

/** `gpus` are this machine's. If it has some, other nodes are assumed to have as many cores per GPU. */
export function gpuHardware(gpus: readonly Gpu[], { coresPerTrainer, ...given }: GivenTopology = {}): Hardware {
  const [first] = gpus;
  const machine =
    first && coresPerTrainer === undefined
      ? { cores: usableCpuCores(), gpus: gpus.length }
      : { cores: coresPerTrainer ?? defaultTopology.coresPerTrainer, gpus: 1 };
  return {
    gpu: first?.memoryBytes ? { name: first.name, memoryBytes: first.memoryBytes } : undefined,
    topology: { ...defaultTopology, ...given, coresPerTrainer: machine.cores / machine.gpus },
    machine,
  };
}
