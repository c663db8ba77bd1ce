// Checks the components that a container image's programs need. They were installed when the image was built.

import type { InstalledImage } from '@thaw/common/environment/installed-image.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { type Check, fetchAdvice, imageAdvice } from './check.ts';
import { checkImageEngines } from './engine-checks.ts';
import { checkFfmpeg, checkNatsServer, checkNodeVersion, checkSharp } from './installed-components.ts';
import { checkCacheFolder, checkCpu, checkMemory, checkWorkingFolder } from './machine-checks.ts';
import { checkS3 } from './s3-check.ts';

export async function checkImage(image: InstalledImage, { env, cwd, cacheDirectory, s3 }: World): Promise<Check[]> {
  const { name, purpose, programs, trainerEngines } = image;
  const readsSources = programs.includes('coordinator');
  const computes = programs.includes('trainer');
  return [
    { part: 'image', state: 'ok', found: `${name}: ${purpose}` },
    checkNodeVersion(process.versions.node),
    ...(computes ? await checkImageEngines(env, trainerEngines.includes('tensorflow')) : []),
    ...(readsSources ? [withImageAdvice(checkNatsServer(env))] : []),
    withImageAdvice(await checkSharp()),
    withImageAdvice(checkFfmpeg(env)),
    checkMemory(),
    checkCpu(),
    await checkCacheFolder(cacheDirectory),
    await checkWorkingFolder(cwd),
    ...(readsSources ? [checkS3(s3)] : []),
  ];
}

/** Replaces advice to install something, which is not possible in an image. */
function withImageAdvice(check: Check): Check {
  const isMissing = check.state === 'missing' || check.advice === fetchAdvice;
  return isMissing ? { ...check, state: 'missing', advice: imageAdvice } : check;
}
