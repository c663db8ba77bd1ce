// Simulates a reader's terminal: a shell with `thaw` on PATH, its own home and cache folders, and no Hub access. If
// permitted, it runs in a loopback-only network namespace, where the manual's ports are free and its addresses cannot
// reach other hosts.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, unlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { commandLine } from '../../../packages/setup/programs.mjs';
import { ownNetwork } from '../../e2e/chaos/network.ts';
import { ownCache } from '../own-cache.ts';
import { killAll, startThaw, type ThawProcess } from '../thaw-process.ts';

export interface Terminal {
  /** The working directory. */
  readonly folder: string;
  /** The home folder, which contains the Hugging Face cache. */
  readonly home: string;
  readonly cache: string;
  type(line: string): Promise<ThawProcess>;
  /** Runs a command that must succeed, and returns its stdout. */
  run(line: string): Promise<string>;
  /** Kills the remaining processes. */
  close(): Promise<void>;
}

/** The terminal's network and environment. The default is an isolated network namespace. */
export interface Surroundings {
  /** The command prefix that enters the network namespace. */
  readonly network: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** The manual's example hosts, which all resolve to loopback. */
const hosts = '127.0.0.1 localhost registry.example.com mlflow.example.com\n';
/** The coordinator's address in the manual's examples. */
const ownAddress = '10.0.0.5';
const alone: Surroundings = {
  network: [...ownNetwork, 'sh', '-c', `ip address add ${ownAddress}/32 dev lo && exec "$@"`, 'sh'],
  env: {},
};

/** Returns a skip reason if this user cannot create network namespaces, otherwise false. */
export function skipWithoutOwnNetwork(): Promise<string | false> {
  const [unshare = '', ...rest] = [...ownNetwork, 'unshare', '--mount', 'true'];
  return promisify(execFile)(unshare, rest).then(
    () => false,
    () => 'NOT TESTED: a network of its own needs root and `ip`',
  );
}

/** Opens a terminal that stores all its files under `root`. */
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
    // Garbage collection would follow the links and empty the machine's cache.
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
 * Starts a process that keeps the network and mount namespaces alive. It exits when its stdin closes, including when
 * the test is killed.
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
