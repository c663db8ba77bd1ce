// A program that runs inside a job host. One object serves as the program's `process` and as its launcher's child.

import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { EventEmitter } from 'node:events';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { finished } from 'node:stream/promises';
import { spawnDetached } from '@thaw/cli/processes/child.ts';
import { runCoordinator } from '@thaw/coordinator/program/run-coordinator.ts';
import type { Spawn } from '@thaw/terminal/command/world.ts';
import { runTrainer } from '@thaw/trainer/program/run-trainer.ts';

type Program = (nodeProcess: NodeJS.Process, env: NodeJS.ProcessEnv) => Promise<number>;

/** Starts coordinators and trainers in this process, and adds them to `programs`. Anything else gets a real process. */
export function hostingSpawn(programs: HostedProcess[]): Spawn {
  return (command, args, env) => {
    const program = programOf(path.basename(args.at(-1) ?? ''), env);
    if (!program) return spawnDetached(command, args, env);
    const hosted = new HostedProcess(args);
    programs.push(hosted);
    void program(hosted.asProcess, env).then((status) => {
      hosted.hasReturned = true;
      return hosted.close(status);
    });
    return hosted as unknown as ChildProcessWithoutNullStreams;
  };
}

/** An engine's kind, device and thread count are fixed per process, so a host has only TensorFlow on one CPU thread. */
function programOf(file: string, env: NodeJS.ProcessEnv): Program | null {
  if (file === 'coordinator.cjs') return runCoordinator;
  if (file !== 'trainer.cjs' || env.THAW_THREADS_AHEAD !== '1') return null;
  return (nodeProcess) => runTrainer(nodeProcess, env, () => undefined);
}

export class HostedProcess extends EventEmitter {
  readonly stdin = new PassThrough();
  readonly stdout = new PassThrough().on('error', () => undefined);
  readonly stderr = new PassThrough().on('error', () => undefined);
  readonly stdio = [];
  readonly execArgv = [];
  readonly argv: readonly string[];
  /** False while the program's code may still run, because neither a signal nor exit() can stop it. */
  hasReturned = false;
  #isClosed = false;

  constructor(args: readonly string[]) {
    super();
    this.argv = [process.execPath, ...args];
  }

  get asProcess(): NodeJS.Process {
    return this as unknown as NodeJS.Process;
  }

  cwd(): string {
    return process.cwd();
  }

  exit(status: number): void {
    void this.close(status);
  }

  kill(signal: NodeJS.Signals): void {
    if (!this.emit(signal)) void this.close(null, signal);
  }

  /** Reports the exit after the output has been read. */
  async close(status: number | null, signal: NodeJS.Signals | null = null): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.stdin.end();
    await Promise.allSettled([this.stdout, this.stderr].map((stream) => finished(stream.end())));
    this.emit('close', status, signal);
  }
}
