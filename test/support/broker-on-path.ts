// A nats-server wrapper on PATH that runs a script first. At that point the coordinator has read the job and its data
// but no trainer is running, so the script's timing does not depend on the machine's speed.

import { mkdtemp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { natsServerPath } from '../../packages/setup/locations.mjs';

/** `first` is shell code; if it fails, the broker exits. Writes the wrapper to `folder` and returns a PATH. */
export async function pathWithBroker(folder: string, first: string): Promise<string> {
  const bin = await mkdtemp(path.join(folder, 'bin-'));
  const real = natsServerPath(process.env);
  const script = `#!/bin/sh\n[ "$1" = --version ] && exec '${real}' --version\nset -e\n${first}\nexec '${real}' "$@"\n`;
  await writeFile(path.join(bin, 'nats-server'), script, { mode: 0o755 });
  return `${bin}${path.delimiter}${process.env.PATH}`;
}
