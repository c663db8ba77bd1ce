// Chooses the GPUs of the self-test, or explains why it cannot run here.

import type { InstalledImage } from '@thaw/common/environment/installed-image.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { assignGpus } from '@thaw/terminal/command/trainer-gpus.ts';
import { engineUnavailableReason } from '../../../packages/setup/engine.mjs';
import { visibleDevices } from '../../../packages/setup/gpus.mjs';

/**
 * The first usable GPU and a second one of the same model, as a job requires, or else the first one twice. Throws
 * EngineUnavailable, or NotSupported in the image without TensorFlow.
 */
export function chooseGpus(
  env: NodeJS.ProcessEnv,
  image: Pick<InstalledImage, 'name' | 'programs'> | null,
): readonly string[] {
  if (image && !image.programs.includes('inference'))
    throw new ThawError('NotSupported', `the image ${image.name} has no TensorFlow; use the image thaw-trainer`);
  const [first = '', ...others] = usableIds(env);
  const models = new Map(visibleDevices(env).map(({ id, gpu }) => [id, gpu?.name]));
  return [first, others.find((id) => models.get(id) === models.get(first)) ?? first];
}

function usableIds(env: NodeJS.ProcessEnv): readonly string[] {
  const noEngine = engineUnavailableReason(env);
  if (noEngine !== null) throw new ThawError('EngineUnavailable', `--gpu needs TensorFlow, but ${noEngine}`);
  try {
    return assignGpus(1, env);
  } catch (cause) {
    const { reason } = toThawError(cause).data;
    throw new ThawError('EngineUnavailable', `no GPU to test: ${reason}`, { cause });
  }
}
