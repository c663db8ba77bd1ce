// Finds or starts a job host (main.ts) for a command. The test files of one run share their hosts: an idle host's socket
// has a name that a test claims by renaming it.

import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';

export interface HostRequest {
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

export interface HostReply {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The folder of this run's compiled tests. Code that runs from its sources, such as a benchmark, finds no host there. */
const folder = path.dirname(import.meta.filename);
const program = path.join(folder, 'job-host.mjs');
const socketPrefix = path.join(os.tmpdir(), `thaw-host-${path.basename(folder)}-`);

/** The other commands handle signals, serve, or inspect their own process. */
const hostedCommands = /^(run|init|validate|data|plan|lr-find|predict|evaluate|label|embed|nearest|model|runs)$/;
/** Variables that take effect only when a process starts or loads its engine. A trainer names its downloads by its PID. */
const startVariables = /^(AWS_|NODE_|LD_|GLIBC_|NULL_GPU_|CUDA_|THAW_TEST_|THAW_TENSORFLOW)/;

export const idleName = (socketFile: string): string => `${socketFile}.idle`;

/** `added` are the variables that a test adds to its own environment. */
export function canHost([command = '', ...options]: readonly string[], added: NodeJS.ProcessEnv = {}): boolean {
  const needsProcess = options.includes('--detach') || Object.keys(added).some((name) => startVariables.test(name));
  return hostedCommands.test(command) && !needsProcess && existsSync(program);
}

export async function runOnHost(request: HostRequest): Promise<HostReply> {
  const { socket, file } = (await claimIdleHost()) ?? (await startHost());
  socket.write(`${JSON.stringify(request)}\n`);
  const reply = await text(socket).catch(() => '');
  if (reply !== '') return JSON.parse(reply) as HostReply;
  throw new Error(`the job host crashed in \`thaw ${request.args.join(' ')}\`:\n${readFileSync(logOf(file), 'utf8')}`);
}

interface Host {
  readonly socket: Socket;
  readonly file: string;
}

async function claimIdleHost(): Promise<Host | null> {
  const sockets = path.dirname(socketPrefix);
  const files = readdirSync(sockets).map((name) => path.join(sockets, name));
  for (const idle of files.filter((file) => file.startsWith(socketPrefix) && file.endsWith('.idle'))) {
    const file = idle.replace(/\.idle$/, '');
    try {
      renameSync(idle, file);
    } catch {
      continue; // another test was faster
    }
    const host = await connectTo(file).catch(() => rmSync(file, { force: true }));
    if (host) return host;
  }
  return null;
}

async function startHost(): Promise<Host> {
  const file = `${socketPrefix}${randomBytes(4).toString('hex')}`;
  const log = openSync(logOf(file), 'w');
  const host = fork(program, [file], { cwd: '/', detached: true, execArgv: [], stdio: ['ignore', log, log, 'ipc'] });
  closeSync(log);
  await once(host, 'disconnect');
  host.unref();
  return connectTo(file).catch(() => {
    throw new Error(`the job host did not start:\n${readFileSync(logOf(file), 'utf8')}`);
  });
}

async function connectTo(file: string): Promise<Host> {
  const socket = connect(file);
  await once(socket, 'connect');
  return { socket, file };
}

const logOf = (socketFile: string): string => path.join(folder, `${path.basename(socketFile)}.log`);
