// A reader's terminal: a shell in a folder, with `thaw` on its PATH, a home and a cache folder of its own, and no hub.
// Where this user may make networks it has its own, which is a loopback and nothing else: the manual's ports are free
// there, and its addresses lead to nobody outside.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, unlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { commandLine } from '../../../services/setup/programs.mjs';
import { ownNetwork } from '../../e2e/chaos/network.ts';
import { ownCache } from '../own-cache.ts';
import { killAll, startThaw, type ThawProcess } from '../thaw-process.ts';

export interface Terminal {
  /** Where commands are typed. */
  readonly folder: string;
  /** The reader's home, in which the hub's own client would keep models. */
  readonly home: string;
  readonly cache: string;
  type(line: string): Promise<ThawProcess>;
  /** Types a line that has to succeed, and returns what it printed. */
  run(line: string): Promise<string>;
  /** Kills what still runs. */
  close(): Promise<void>;
}

/** Where a terminal is, other than in a network of its own. */
export interface Surroundings {
  /** What a command is started through to be in that network. */
  readonly network: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** The manual's other machines, which all are this one in the terminal's network. */
const hosts = '127.0.0.1 localhost registry.example.com mlflow.example.com\n';
/** The address that the manual gives to the machine of a run. */
const ownAddress = '10.0.0.5';
const alone: Surroundings = {
  network: [...ownNetwork, 'sh', '-c', `ip address add ${ownAddress}/32 dev lo && exec "$@"`, 'sh'],
  env: {},
};

/** The reason to skip a test that needs a network of its own; false where this user may make one. */
export function skipWithoutOwnNetwork(): Promise<string | false> {
  const [unshare = '', ...rest] = [...ownNetwork, 'unshare', '--mount', 'true'];
  return promisify(execFile)(unshare, rest).then(
    () => false,
    () => 'NOT TESTED: a network of its own needs root and `ip`',
  );
}

/** Opens a terminal whose files all lie in `root`. */
export async function openTerminal(root: string, around = alone): Promise<Terminal> {
  const [folder, home, bin] = ['project', 'home', 'bin'].map((name) => path.join(root, name)) as [
    string,
    string,
    string,
  ];
  for (const made of [folder, home, bin]) await mkdir(made);
  await writeFile(path.join(bin, 'thaw'), `#!/bin/sh\nexec '${process.execPath}' '${commandLine}' "$@"\n`, {
    mode: 0o755,
  });
  const cache = await ownCache(path.join(home, 'cache'));
  const env = {
    ...around.env,
    PATH: `${bin}${path.delimiter}${around.env.PATH ?? process.env.PATH}`,
    HOME: home,
    THAW_CACHE: cache,
    HF_HUB_CACHE: path.join(home, 'hub'),
    HF_HUB_OFFLINE: '1',
    no_proxy: '*',
  };
  const network = (await skipWithoutOwnNetwork()) ? null : await holdNetwork(root, around);
  const started: ThawProcess[] = [];
  const type = async (line: string): Promise<ThawProcess> => {
    // Through its links this would empty the machine's cache folder.
    if (/\bcache gc\b/.test(line)) await removeLinks(cache);
    const through = [...(network?.through ?? []), 'bash', '-o', 'pipefail', '-c', line];
    const typed = await startThaw([], { cwd: folder, env, through });
    started.push(typed);
    return typed;
  };
  return {
    folder,
    home,
    cache,
    type,
    async run(line) {
      const { status, stdout, said } = await (await type(line)).ended;
      assert.equal(status, 0, `${line}: ${said}`);
      return stdout;
    },
    async close() {
      for (const typed of started) await killAll(typed);
      network?.release();
    },
  };
}

/**
 * A network, and mounts with names of its own, last as long as a process is in them. This one ends with its input, so
 * also when the test is killed.
 */
async function holdNetwork(root: string, { network }: Surroundings) {
  await writeFile(path.join(root, 'hosts'), hosts);
  const hold = ['unshare', '--mount', 'sh', '-c', 'mount --bind hosts /etc/hosts; echo; exec cat'];
  const [program = '', ...rest] = [...network, ...hold];
  const holder = spawn(program, rest, { cwd: root, stdio: ['pipe', 'pipe', 'inherit'] });
  await once(holder.stdout, 'data');
  const through = ['nsenter', `--target=${holder.pid}`, '--net', '--mount', `--wdns=${path.join(root, 'project')}`];
  return { through, release: () => void holder.stdin.end() };
}

async function removeLinks(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isSymbolicLink()) await unlink(path.join(folder, entry.name));
  }
}
