// The version of this Thaw, from package.json, and of the software that it runs on.

import os from 'node:os';
import packageFile from '../../package.json' with { type: 'json' };

export const version: string = packageFile.version;

/** The versions and the machine's size, for bug reports. */
export function versions() {
  const { node, v8 } = process.versions;
  const memory = { total: os.totalmem(), free: os.freemem(), limit: process.constrainedMemory() };
  return { thaw: version, node, v8, os: `${os.type()} ${os.release()} ${os.arch()}`, cpus: os.cpus().length, memory };
}
