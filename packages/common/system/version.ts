// The version of this build of Thaw, and of the software that it runs on. No digest of a job or a model depends on it.

import os from 'node:os';
import path from 'node:path';
import packageFile from '../../../package.json' with { type: 'json' };
import { programFile } from './program-file.ts';

/** Weights are bitwise reproducible within one release. */
export const release: string = packageFile.version;

/** The release and the build ID, such as `1.2.3+1f2e3d4c5b`, for display. */
export const version: string = `${release}+${buildId(programFile('cli').pathname)}`;

/**
 * Returns the build ID of a program, or `source` if it is not compiled. The folder of compiled programs is named by a
 * hash of their code and dependencies, and keeps its name in the npm package and in images. Unlike a commit, that hash
 * needs no Git history and covers uncommitted changes.
 */
export function buildId(program: string): string {
  const folder = path.basename(path.dirname(program));
  return /^[0-9a-f]{16}$/.test(folder) ? folder.slice(0, 10) : 'source';
}

/** The versions and the machine's size, for bug reports. */
export function versions() {
  const { node, v8 } = process.versions;
  const memory = { total: os.totalmem(), free: os.freemem(), limit: process.constrainedMemory() };
  return { thaw: version, node, v8, os: `${os.type()} ${os.release()} ${os.arch()}`, cpus: os.cpus().length, memory };
}
