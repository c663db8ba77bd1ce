// A job host runs `thaw` commands for the tests, one at a time. The CLI, the coordinator and the trainers are the
// production code, but they share this process and its engine, which saves their startup time.
// The broker, gRPC and the trainers' threads are real. hosts.ts starts and shares the hosts.

import { readdirSync, renameSync, rmSync, unlinkSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import type { Worker } from 'node:worker_threads';
import { allCommands } from '@thaw/cli/program/all-commands.ts';
import { processWorld } from '@thaw/cli/program/process-world.ts';
import { runCommandLine } from '@thaw/cli/program/run-command-line.ts';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { programFlags } from '@thaw/common/system/program-list.ts';
import { decodingShells } from '@thaw/tasks/modalities/ffmpeg/decoding-shells.ts';
import { commandLine } from '../../../packages/setup/programs.mjs';
import { HostedProcess, hostingSpawn } from './hosted-process.ts';
import { type HostReply, type HostRequest, idleName } from './hosts.ts';

const idleMilliseconds = 30_000;
const cleanupPollsMax = 500;
/** Trainers never free their models, so a host that has grown this far is replaced. */
const residentBytesMax = 1.5 * 2 ** 30;

const socketFile = process.argv[2] as string;
const threads = new Set<Worker>();
let idleTimer: NodeJS.Timeout | undefined;

setFlagsFromString(programFlags.trainer);
process.on('worker', (thread) => threads.add(thread));
process.on('exit', () => rmSync(socketFile, { force: true }));
createServer(serve).listen(socketFile, () => process.disconnect());

function serve(socket: Socket): void {
  clearTimeout(idleTimer);
  const abandon = (): never => process.exit(1);
  socket.once('close', abandon).on('error', () => undefined);
  createInterface({ input: socket }).once('line', async (line) => {
    const { isClean, ...reply } = await run(JSON.parse(line) as HostRequest);
    socket.off('close', abandon);
    // The exit ends the reply, so the test continues only after this host has closed its files.
    if (!isClean || process.memoryUsage.rss() > residentBytesMax)
      return socket.write(JSON.stringify(reply), () => process.exit(0));
    becomeIdle();
    return socket.end(JSON.stringify(reply));
  });
}

/** A command is clean if it has succeeded or has started no program, because a failure may skip a cleanup. */
async function run({ args, cwd, env }: HostRequest): Promise<HostReply & { readonly isClean: boolean }> {
  const started = performance.now();
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
  process.chdir(cwd);
  process.uptime = () => (performance.now() - started) / 1000;
  configureNetwork(networkEnvironment(env));

  const cli = new HostedProcess([commandLine, ...args]);
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    cli[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text;
    });
  }
  cli.stdin.end();
  process.stderr.write = cli.stderr.write.bind(cli.stderr);
  const programs: HostedProcess[] = [];
  const { world, status } = processWorld(cli.asProcess, env);
  const hosting = { ...world, spawn: hostingSpawn(programs) };
  await runCommandLine(hosting, allCommands(hosting), cli.argv);

  await endHelpers();
  await cli.close(status());
  process.chdir('/');
  const isClean = programs.every(({ hasReturned }) => hasReturned && status() === 0);
  return { ...output, status: status(), isClean };
}

/** Ends the threads and decoders that would have exited with their processes. Decoders delete their folders afterward. */
async function endHelpers(): Promise<void> {
  await Promise.all([...threads].map((thread) => thread.terminate()));
  threads.clear();
  decodingShells.endIdle();
  const hasDecoders = () => readdirSync(tmpdir()).some((name) => name.startsWith('thaw-video-'));
  for (let polls = 0; polls < cleanupPollsMax && hasDecoders(); polls++) await delay(10);
}

/** Whoever renames or deletes the idle socket first owns this host. */
function becomeIdle(): void {
  renameSync(socketFile, idleName(socketFile));
  idleTimer = setTimeout(() => {
    try {
      unlinkSync(idleName(socketFile));
      process.exit(0);
    } catch {
      // A test has just claimed this host.
    }
  }, idleMilliseconds);
}
