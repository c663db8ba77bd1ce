// Downloads the video decoder into the cache folder: a static ffmpeg binary from a pinned PyPI wheel. It is
// GPL-licensed and runs as a separate process, never linked.

import { mkdir, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { cachedFfmpeg, platformName } from './locations.mjs';
import { ffmpeg } from './pins.mjs';
import { fetchWheel, unpack } from './wheel.mjs';

/** Maps Node's architecture names to the wheel's. */
const machines = { x64: 'x86_64', arm64: 'aarch64' };

/** @param {NodeJS.ProcessEnv} env */
export async function fetchFfmpeg(env) {
  const target = cachedFfmpeg(env);
  const work = `${path.dirname(target)}.part`;
  await rm(work, { recursive: true, force: true });
  const wheel = await fetchWheel(ffmpeg, work);
  const [system, machine] = platformName().split('-');
  const member = `imageio_ffmpeg/binaries/ffmpeg-${system}-${machines[machine]}-v${ffmpeg.program}`;
  await unpack(wheel, work, [member]);
  await mkdir(path.dirname(target), { recursive: true });
  await rename(path.join(work, member), target);
  await rm(work, { recursive: true, force: true });
}
