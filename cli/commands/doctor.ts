// The command `thaw doctor`, which lists every component that Thaw needs, with its version, its state and a remedy if
// it is missing. It changes nothing, and exits with status 1 if a required component is missing. With --gpu it runs the
// GPU self-test instead.

import { installedImage } from '@thaw/common/environment/installed-image.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { isCheckout } from '../../packages/setup/locations.mjs';
import { type Check, fetchAdvice } from '../doctor/check.ts';
import { checkEngines } from '../doctor/engine-checks.ts';
import { checkImage } from '../doctor/image-checks.ts';
import {
  checkFfmpeg,
  checkNatsServer,
  checkNodeVersion,
  checkPackages,
  checkSharp,
  checkTools,
} from '../doctor/installed-components.ts';
import { checkCacheFolder, checkCpu, checkMemory, checkWorkingFolder } from '../doctor/machine-checks.ts';
import { checkS3 } from '../doctor/s3-check.ts';
import { chooseGpus } from '../doctor/self-test/choose-gpus.ts';
import { reportName, selfTest } from '../doctor/self-test/self-test.ts';

export function doctorCommand(world: World): Command {
  return new Command('doctor')
    .description('check the installation, or test the GPU')
    .option('--gpu', `test the GPU against the CPU, and write ${reportName}`, false)
    .option('--json', 'print JSON', false)
    .action(async ({ gpu, json }: { gpu: boolean; json: boolean }) => {
      const image = installedImage();
      const checkParts = image ? (machine: World) => checkImage(image, machine) : checkAll;
      if (gpu) {
        const gpuIds = chooseGpus(world.env, image);
        return world.exitWith(await selfTest(world, { gpuIds, json, checkParts, isImage: image !== null }));
      }
      const parts = await checkParts(world);
      const missing = parts.filter(({ state }) => state === 'missing').length;
      const ok = missing === 0;
      const end =
        missing > 0
          ? `${plural(missing, 'component')} missing.`
          : `Everything that ${image ? 'this image' : 'Thaw'} needs is available.`;
      writeText(world.stdout, json ? `${JSON.stringify({ ok, parts }, null, 2)}\n` : doctorText(parts, end));
      if (!ok) world.exitWith(1);
    });
}

export async function checkAll({ env, cwd, cacheDirectory, s3 }: World): Promise<Check[]> {
  const engines = await checkEngines(env);
  const nats = checkNatsServer(env);
  const isSetUp = ![...engines, nats].some(({ advice }) => advice === fetchAdvice);
  return [
    checkNodeVersion(process.versions.node),
    ...(isCheckout ? [await checkPackages()] : []),
    ...engines,
    nats,
    await checkSharp(),
    checkFfmpeg(env),
    ...(await checkTools(env, isSetUp)),
    checkMemory(),
    checkCpu(),
    await checkCacheFolder(cacheDirectory),
    await checkWorkingFolder(cwd),
    checkS3(s3),
  ];
}

const stateWidth = 'MISSING'.length;

function doctorText(parts: readonly Check[], end: string): string {
  const width = Math.max(...parts.map(({ part }) => part.length));
  const lines = parts.flatMap(({ part, state, found, advice }) => {
    const label = state === 'missing' ? 'MISSING' : state;
    const line = `${label.padEnd(stateWidth)}  ${part.padEnd(width)}  ${found}`;
    return advice === undefined ? [line] : [line, `${' '.repeat(stateWidth + width + 4)}${advice}`];
  });
  return `${[...lines, '', end].join('\n')}\n`;
}
