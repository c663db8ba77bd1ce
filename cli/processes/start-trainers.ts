// Starts the trainer processes of a local run. The first ones start while the coordinator still reads the model and the
// data, and load their code and the engine meanwhile. Every trainer waits on stdin for the coordinator's address.

import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { metricsListen, metricsListenOf } from '@thaw/common/environment/metrics-listen.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { loaderEnvironment } from '@thaw/tasks/modalities/loader-layout.ts';
import { engineComponents } from '@thaw/terminal/command/ensure-components.ts';
import { type assignGpus, gpuEnvironment } from '@thaw/terminal/command/trainer-gpus.ts';
import type { Child, ChildOptions } from './child.ts';
import { withLargePages } from './large-pages.ts';
import { freeNames, trainerIndex } from './restart-policy.ts';

export interface TrainerStart {
  readonly start: (options: ChildOptions) => Child;
  readonly env: NodeJS.ProcessEnv;
  /** The initial number of trainers. */
  readonly trainers: number;
  /** The number of trainers that fit on this machine. */
  readonly slots: number;
  readonly threads: number;
  readonly engine: EngineKind | 'auto';
  /** The trainers' GPUs; null for a CPU job. */
  readonly gpuIds: ReturnType<typeof assignGpus> | null;
  /** Certificate folder, or null for unencrypted connections. */
  readonly certificates: string | null;
  /** Whether trainers may receive gradients from other machines without TLS. */
  readonly isPlaintextAllowed?: boolean;
  /** The log folder. A trainer writes to it only after receiving the coordinator's address. */
  readonly logs: string;
  readonly cacheDirectory: string;
}

export interface CoordinatorAccess {
  readonly address: string;
  readonly token: string | null;
}

/** Fraction of this machine's memory for the in-memory feature caches of all trainers. */
const featureMemoryShare = 0.4;

/** Starts the first trainers. Returns a function that connects a waiting trainer, or a new one, to the coordinator. */
export function startTrainers(options: TrainerStart): (name: string, access: CoordinatorAccess) => Child {
  const first = freeNames(new Set(), Math.min(options.trainers, options.slots));
  const waiting = new Map(first.map((name) => [name, startTrainer(name, options)]));
  return (name, { address, token }) => {
    const early = waiting.get(name);
    waiting.delete(name);
    const child = early && !early.exit ? early : startTrainer(name, options);
    child.copyStderr(path.join(options.logs, `${name}.stderr.log`));
    child.writeLine(JSON.stringify({ THAW_COORDINATOR: address, THAW_TOKEN: token ?? '' }));
    return child;
  };
}

function startTrainer(name: string, { start, env, gpuIds, ...options }: TrainerStart): Child {
  const loadsAhead = !gpuIds && engineComponents(options.engine).length > 0;
  return start({
    name,
    command: process.execPath,
    args: [...process.execArgv, fileURLToPath(programFile('trainer'))],
    env: withLargePages({
      ...(gpuIds && loaderEnvironment),
      ...env,
      ...(gpuIds && gpuEnvironment(gpuIds, trainerIndex(name))),
      THAW_LAUNCHED: '1',
      THAW_COORDINATOR: '',
      THAW_THREADS_AHEAD: loadsAhead ? String(options.threads) : '',
      THAW_CERTS: options.certificates ?? '',
      ...(options.isPlaintextAllowed && { THAW_INSECURE_PLAINTEXT: '1' }),
      THAW_TRAINER_NAME: name,
      THAW_METRICS_LISTEN: metricsListenOf(metricsListen(env), trainerIndex(name)),
      THAW_LOG_FILE: path.join(options.logs, `${name}.jsonl`),
      THAW_CACHE: options.cacheDirectory,
      THAW_FEATURE_BYTES: env.THAW_FEATURE_BYTES ?? String(featureBytes(name, options.trainers)),
    }),
  });
}

/**
 * Returns a trainer's in-memory feature cache budget. The initial trainers get equal shares, which never shrink. A
 * later, n-th trainer gets 1/n, and a restarted one gets its previous share. At worst, the total exceeds the budget by
 * the logarithm of the growth in trainer count.
 */
function featureBytes(name: string, trainers: number): number {
  return Math.floor((availableMemory() * featureMemoryShare) / Math.max(trainers, trainerIndex(name) + 1));
}
