// Fetches TensorFlow and nats-server when a command first needs them. An image has its own.

import { installedImage } from '@thaw/common/environment/installed-image.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EngineKind, ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { fetchMissing, type PartName } from '../../setup/parts.mjs';
import { SetupError, timed } from '../../setup/run.mjs';
import { assignGpus } from './trainer-gpus.ts';

/**
 * Fetches the missing ones of these parts. `starting`: called with what is fetched, in place of a line on stderr.
 * Throws SetupMissing.
 */
export async function needParts(
  parts: readonly PartName[],
  env: NodeJS.ProcessEnv,
  starting?: (what: string) => void,
): Promise<void> {
  if (installedImage() !== null) return;
  const told = async (what: string, work: () => Promise<void>): Promise<void> => {
    starting?.(`fetching ${what}, once`);
    await work();
  };
  try {
    await fetchMissing(parts, env, starting ? told : timed);
  } catch (cause) {
    if (!(cause instanceof SetupError)) throw cause;
    throw new ThawError('SetupMissing', cause.message, { cause });
  }
}

export function engineParts(engine: EngineKind | 'auto', gpus = 0): PartName[] {
  if (gpus > 0) return ['tensorflowGpu'];
  return engine === 'tensorflow' || engine === 'auto' ? ['tensorflow'] : [];
}

/** Fetches the engine for computing a job on this machine. Throws EngineUnavailable first if the job's GPU is missing. */
export async function needEngine({ engine, gpus }: ResolvedJob['trainers'], env: NodeJS.ProcessEnv): Promise<void> {
  if (gpus > 0) assignGpus(1, env);
  await needParts(engineParts(engine, gpus), env);
}
