// Fakes the coordinator, trainers and broker of a local run, because real ones take seconds to start. The launcher
// communicates with the fakes over their streams as usual. Other programs are really spawned.

import childProcess, { type SpawnOptions } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';
import { cachedNatsServer } from '../../../packages/setup/locations.mjs';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { replace, type Spawned, scriptedPrograms } from '../../testing/scripted-processes.ts';

export interface FakeRunProcess {
  /** The launcher's name for the process: coordinator, trainer-0, nats-server. */
  readonly name: string;
  readonly env: NodeJS.ProcessEnv;
  /** Writes a line of JSON to its stdout. */
  send(message: object): void;
  /** The next line of JSON on its stdin. */
  receive(): Promise<Record<string, unknown>>;
  /** Exits with this status. The first signal also ends the process. */
  end(status: number): void;
}

export interface FakeMachine {
  /** An environment that needs no downloads. */
  readonly env: NodeJS.ProcessEnv;
  readonly started: readonly FakeRunProcess[];
  /** Names of the processes that were sent a signal, in that order. */
  readonly stopped: readonly string[];
}

/** The port that fake brokers report. Nothing connects to it, because their clients are also fakes. */
export const fakeBrokerPort = 14_222;

/** Fakes the processes of runs until the test ends. Trainers and brokers only wait to be stopped. */
export async function fakeRunProcesses(
  context: TestContext,
  coordinate: (coordinator: FakeRunProcess) => Promise<void>,
): Promise<FakeMachine> {
  const env = { THAW_CACHE: await temporaryFolder(context), THAW_WITHOUT_TENSORFLOW: '1' };
  const broker = cachedNatsServer(env);
  await writeFiles('/', { [broker]: '' });
  const started: FakeRunProcess[] = [];
  const stopped: string[] = [];
  const isOfRun = (args: readonly string[], options: SpawnOptions): boolean =>
    args.includes(broker) || options.env?.THAW_LAUNCHED === '1';
  const play = (spawned: Spawned): void => {
    const { args, child } = spawned;
    const isBroker = args.includes(broker);
    const name = isBroker ? 'nats-server' : (spawned.env?.THAW_TRAINER_NAME ?? 'coordinator');
    const kill = child.kill.bind(child);
    child.kill = (signal) => {
      stopped.push(name);
      kill(signal);
    };
    const fake = jsonProcess(name, spawned);
    started.push(fake);
    const ports = JSON.stringify({ nats: [`nats://127.0.0.1:${fakeBrokerPort}`] });
    if (isBroker) writeFileSync(path.join(args.at(-1) ?? '', 'ports'), ports);
    if (name === 'coordinator') void coordinate(fake);
  };
  scriptedPrograms(context, play, isOfRun);
  const { execFileSync } = childProcess;
  replace(context, childProcess, 'execFileSync', (...call: Parameters<typeof execFileSync>) =>
    call[0] === broker ? 'nats-server: v2.15.1' : execFileSync(...call),
  );
  return { env, started, stopped };
}

function jsonProcess(name: string, { env = {}, child }: Spawned): FakeRunProcess {
  const { stdin, stdout: output } = child;
  const lines = createInterface({ input: stdin })[Symbol.asyncIterator]();
  return {
    name,
    env,
    send: (message) => void output.write(`${JSON.stringify(message)}\n`),
    receive: async () => JSON.parse((await lines.next()).value),
    end: (status) => void child.end(status),
  };
}
