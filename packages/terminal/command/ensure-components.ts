// Downloads TensorFlow and nats-server when a command first needs them. Container images already include them.

import { type EngineKind, installedImage } from '@thaw/common/environment/installed-image.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { fetchMissing, type PartName } from '../../setup/parts.mjs';
import { SetupError, timed } from '../../setup/run.mjs';
import { assignGpus } from './trainer-gpus.ts';

/**
 * Downloads any of these components that are missing. Progress goes to `starting` if given, otherwise to stderr. Throws
 * SetupMissing.
 */
export async function ensureComponents(
  parts: readonly PartName[],
  env: NodeJS.ProcessEnv,
  starting?: (what: string) => void,
): Promise<void> {
  if (installedImage() !== null) return;
  const withProgress = async (what: string, work: () => Promise<void>): Promise<void> => {
    starting?.(`downloading ${what}, first use only`);
    await work();
  };
  try {
    await fetchMissing(parts, env, starting ? withProgress : timed);
  } catch (cause) {
    if (!(cause instanceof SetupError)) throw cause;
    throw new ThawError('SetupMissing', cause.message, { cause });
  }
}

export function engineComponents(engine: EngineKind | 'auto', gpus = 0): PartName[] {
  if (gpus > 0) return ['tensorflowGpu'];
  return engine === 'tensorflow' || engine === 'auto' ? ['tensorflow'] : [];
}

/** Installs the engine that a job needs on this machine. Throws EngineUnavailable first if the job's GPU is missing. */
export async function ensureEngine({ engine, gpus }: ResolvedJob['trainers'], env: NodeJS.ProcessEnv): Promise<void> {
  if (gpus > 0) assignGpus(1, env);
  await ensureComponents(engineComponents(engine, gpus), env);
}
