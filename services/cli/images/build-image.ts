// Builds a container image on a base image: first the dependency ("parts") image unless it is cached, then the final
// image.

import { createHash } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '../../setup/locations.mjs';
import type { Builder } from './builder.ts';
import { normalizeMetadata } from './copy-files.ts';
import type { ImageContents } from './image-list.ts';
import { partsKey, writeParts } from './image-parts.ts';
import { writePrograms } from './image-programs.ts';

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
