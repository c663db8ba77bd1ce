// Builds a container image on a base image: first the dependency ("parts") image unless it is cached, then the final
// image.

import { createHash } from 'node:crypto';
import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { InstalledImage } from '@thaw/common/environment/installed-image.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { copyPrograms } from '../../packages/setup/copy-programs.mjs';
import { engineUnavailableReason } from '../../packages/setup/engine.mjs';
import { cacheDirectory, repositoryRoot } from '../../packages/setup/locations.mjs';
import type { Builder } from './builder.ts';
import { imageContainerfile, imageRoot } from './containerfile.ts';
import { normalizeMetadata } from './copy-files.ts';
import type { ImageContents } from './image-list.ts';
import { partsKey, writeParts } from './image-parts.ts';

export interface BuildOptions {
  readonly base: string;
  readonly tag: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Builds the image and returns its name. Throws SetupMissing and the builder's errors. */
export async function buildImage(
  image: ImageContents,
  builder: Builder,
  { base, tag, env }: BuildOptions,
): Promise<string> {
  const baseId = (await builder.idOf(base)) ?? (await builder.pull(base));
  const key = createHash('sha256')
    .update(`${baseId} ${await partsKey(image, env)}`)
    .digest('hex')
    .slice(0, 16);
  const parts = `localhost/${image.name}-parts:${key}`;
  if ((await builder.idOf(parts)) === null) {
    await withContext(env, `${image.name}-parts`, async (context) => {
      await writeParts(image, env, context);
      await normalizeMetadata(context);
      await builder.build(context, { base, tag: parts });
    });
  }
  const name = `localhost/${image.name}:${tag}`;
  await withContext(env, image.name, async (context) => {
    await writePrograms(image, env, context);
    await normalizeMetadata(context);
    await builder.build(context, { base: parts, tag: name });
  });
  return name;
}

/** Runs `work` with an empty folder, which is removed afterwards. */
async function withContext(
  env: NodeJS.ProcessEnv,
  name: string,
  work: (context: string) => Promise<void>,
): Promise<void> {
  const context = path.join(cacheDirectory(env), 'images', `${name}.${process.pid}`);
  await mkdir(context, { recursive: true });
  try {
    await work(context);
  } finally {
    await rm(context, { recursive: true, force: true });
  }
}

/** Copies the same compiled programs that this command runs from. */
async function writePrograms(image: ImageContents, env: NodeJS.ProcessEnv, context: string): Promise<void> {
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
