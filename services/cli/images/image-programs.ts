// Lays out Thaw's own files in an image: programs, protobuf definitions and launchers on PATH.

import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { InstalledImage } from '@thaw/common/environment/installed-image.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { copyPrograms } from '../../setup/copy-programs.mjs';
import { engineUnavailableReason } from '../../setup/engine.mjs';
import { repositoryRoot } from '../../setup/locations.mjs';
import { imageContainerfile, imageRoot } from './containerfile.ts';
import type { ImageContents } from './image-list.ts';

/** Copies the same compiled programs that this command runs from. */
export async function writePrograms(image: ImageContents, env: NodeJS.ProcessEnv, context: string): Promise<void> {
  const target = path.join(context, 'programs');
  const programs = copyPrograms(path.dirname(fileURLToPath(programFile('cli'))), target, image.programs);
  const isProto = (file: string): boolean => !path.basename(file).includes('.') || file.endsWith('.proto');
  for (const folder of ['thaw', 'grpc']) {
    await cp(path.join(repositoryRoot, 'proto', folder), path.join(target, 'proto', folder), {
      recursive: true,
      filter: isProto,
    });
  }
  const bin = path.join(target, 'bin');
  await mkdir(bin, { recursive: true });
  for (const [command, program] of image.commands) {
    const file = path.posix.join(imageRoot, programs, `${program}.cjs`);
    // exec replaces the shell, so that Node receives signals.
    await writeFile(path.join(bin, command), `#!/bin/sh\nexec node ${file} "$@"\n`, { mode: 0o755 });
  }
  const about: InstalledImage = {
    name: image.name,
    purpose: image.purpose,
    programs: image.programs,
    trainerEngines: engineUnavailableReason(env) === null ? ['tensorflow', 'wasm'] : ['wasm'],
  };
  await writeFile(path.join(target, 'image.json'), `${JSON.stringify(about, null, 2)}\n`);
  await writeFile(path.join(context, 'Containerfile'), imageContainerfile(image));
}
