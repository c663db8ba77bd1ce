// The processes of a local run, played inside the test's own: real ones take seconds to start. The launcher speaks to
// them over their streams, as it does to real ones.

import childProcess, { type SpawnOptions } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import type { TestContext } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { cachedNatsServer } from '../../setup/locations.mjs';

export interface PlayedProcess {
  /** The name that the launcher has for it: coordinator, trainer-0, nats-server. */
  readonly name: string;
  readonly env: NodeJS.ProcessEnv;
  /** Writes a line of JSON to its stdout. */
  say(message: object): void;
  /** The next line of JSON on its stdin. */
  told(): Promise<Record<string, unknown>>;
  /** Ends it with a status, as the first signal does without one. */
  end(status: number): void;
}

export interface PlayedMachine {
  /** An environment in which nothing has to be fetched. */
  readonly env: NodeJS.ProcessEnv;
  readonly started: readonly PlayedProcess[];
  /** Names of the processes that were sent a signal, in that order. */
  readonly stopped: readonly string[];
}

/** The port that played brokers name. Nobody calls it, because their clients are played too. */
export const playedBrokerPort = 14_222;

/** Plays the processes of runs until the test is over. Trainers and brokers only wait for their end. */
export async function playProcesses(
  context: TestContext,
  coordinate: (coordinator: PlayedProcess) => Promise<void>,
): Promise<PlayedMachine> {
  const env = { THAW_CACHE: await temporaryFolder(context), THAW_WITHOUT_TENSORFLOW: '1' };
  await writeFiles('/', { [cachedNatsServer(env)]: '' });
  const started: PlayedProcess[] = [];
  const stopped: string[] = [];
  const { spawn, execFileSync } = childProcess;
  const spawning = context.mock.method(childProcess, 'spawn', (file: string, args: string[], options: SpawnOptions) => {
    const given = options?.env ?? {};
    const isBroker = args.includes(cachedNatsServer(env));
    if (!isBroker && given.THAW_LAUNCHED !== '1') return spawn(file, args, options);
    const name = isBroker ? 'nats-server' : (given.THAW_TRAINER_NAME ?? 'coordinator');
    const { child, played } = aProcess(name, given, () => stopped.push(name));
    started.push(played);
    const ports = JSON.stringify({ nats: [`nats://127.0.0.1:${playedBrokerPort}`] });
    if (isBroker) writeFileSync(path.join(args.at(-1) ?? '', 'ports'), ports);
    if (name === 'coordinator') void coordinate(played);
    return child;
  });
  const asking = context.mock.method(childProcess, 'execFileSync', (...call: Parameters<typeof execFileSync>) =>
    call[0] === cachedNatsServer(env) ? 'nats-server: v2.15.1' : execFileSync(...call),
  );
  syncBuiltinESMExports();
  context.after(() => {
    for (const { mock } of [spawning, asking]) mock.restore();
    syncBuiltinESMExports();
  });
  return { env, started, stopped };
}

function aProcess(name: string, env: NodeJS.ProcessEnv, signalled: () => void) {
  const [stdin, said, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const lines = createInterface({ input: stdin })[Symbol.asyncIterator]();
  const close = (status: number | null, signal: string | null): void => {
    if (said.writableEnded) return;
    void once(said.end(), 'end').then(() => child.emit('close', status, signal));
  };
  const kill = (signal: string): void => {
    signalled();
    close(null, signal);
  };
  const child = Object.assign(new EventEmitter(), { stdin, stdout: said, stderr, kill });
  const played: PlayedProcess = {
    name,
    env,
    say: (message) => void said.write(`${JSON.stringify(message)}\n`),
    told: async () => JSON.parse((await lines.next()).value),
    end: (status) => close(status, null),
  };
  return { child, played };
}
