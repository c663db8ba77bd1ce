// Fake child processes that a test scripts. They have no PID, so no signal can reach a real process.
// processes/testing/run-processes.ts and cluster/testing/fake-cluster.ts build on them.
// Do not combine them with `context.mock.timers`: the mocked timers would stay in every module that imported them by
// name, and a later test would hang. Use `withoutPauses` to shorten waits.

import childProcess, { type SpawnOptions } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { PassThrough } from 'node:stream';
import type { TestContext } from 'node:test';
import timers from 'node:timers/promises';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Notice, Reply, Request, ToInference } from '@thaw/inference/process/messages.ts';

export class ScriptedProcess extends EventEmitter {
  readonly stdin = new PassThrough();
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  /** The signal that has ended the process; null until one has. */
  signal: string | null = null;
  #isEnded = false;

  /** Writes the final output, and exits once it has been read. */
  async end(code: number, { stdout = '', stderr = '' } = {}): Promise<void> {
    this.#isEnded = true;
    await Promise.all([this.stdout.end(stdout), this.stderr.end(stderr)].map((one) => once(one.resume(), 'end')));
    for (const event of ['exit', 'close']) this.emit(event, code, null);
  }

  kill(signal = 'SIGTERM'): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.signal = signal;
    for (const event of ['exit', 'close']) this.emit(event, null, signal);
  }

  unref(): void {}
}

export interface Spawned extends SpawnOptions {
  readonly command: string;
  readonly args: readonly string[];
  readonly child: ScriptedProcess;
}

/**
 * Replaces `spawn` during the test: `handle` handles the programs that `isFaked` selects, and the others really start.
 * Returns the faked processes in order.
 */
export function scriptedPrograms(
  context: TestContext,
  handle: (spawned: Spawned) => unknown,
  isFaked: (args: readonly string[], options: SpawnOptions) => boolean = () => true,
): readonly Spawned[] {
  const all: Spawned[] = [];
  const { spawn } = childProcess;
  replace(context, childProcess, 'spawn', (command: string, args: readonly string[], options: SpawnOptions = {}) => {
    if (!isFaked(args, options)) return spawn(command, args, options);
    const spawned = { ...options, command, args, child: new ScriptedProcess() };
    all.push(spawned);
    handle(spawned);
    return spawned.child;
  });
  return all;
}

const replyKinds = {
  describe: 'described',
  tryBackbone: 'triedBackbone',
  tryBlocks: 'triedBlocks',
  open: 'opened',
  openVectors: 'opened',
  prepare: 'prepared',
  predict: 'predicted',
  embed: 'embedded',
  evaluate: 'evaluated',
  generate: 'generated',
  likeliest: 'listed',
  testRange: 'rangeTested',
  computeFeatures: 'featuresComputed',
  measure: 'measured',
} as const satisfies Record<Request['kind'], Reply['kind']>;

type Replied<Kind extends Request['kind']> = Omit<Extract<Reply, { kind: (typeof replyKinds)[Kind] }>, 'kind'>;

/** An inference process's handler for each kind of request. A thrown error becomes a failure reply. */
export type ModelScript = {
  readonly [Kind in Request['kind']]?: (
    request: Extract<Request, { kind: Kind }>,
    notify: (notice: Notice) => void,
  ) => Replied<Kind> | Promise<Replied<Kind>>;
};

export const engineClass = { engine: 'cpu', version: 'scripted 1', cpuFeatures: 'none', device: 'cpu' } as never;

const defaultScript: ModelScript = {
  open: () => ({ engineClass }),
  openVectors: () => ({ engineClass }),
  prepare: () => ({ samplesAtOnce: 1 }),
  describe: () => ({ description: { engineClass, withoutGpu: null } }),
};

/** Fakes every inference process with `script` during the test. Returns the started processes. */
export function scriptedModels(context: TestContext, script: ModelScript = {}): readonly ScriptedProcess[] {
  const all: ScriptedProcess[] = [];
  replace(context, childProcess, 'fork', () => {
    const child = new ScriptedProcess();
    const respond = async (number: number, request: Request): Promise<void> => {
      const emit = (message: object): void => void child.emit('message', { number, ...message });
      const reply = { ...defaultScript, ...script }[request.kind] as (...isRequested: unknown[]) => object;
      try {
        const replied = await reply(request, (notice: Notice) => emit({ kind: 'notice', notice }));
        emit({ kind: 'reply', reply: { kind: replyKinds[request.kind], ...replied } });
      } catch (thrown) {
        const { code, message } = toThawError(thrown);
        emit({ kind: 'failed', code, message });
      }
    };
    const send = (message: ToInference, sent: () => void): void => {
      sent();
      if (message.kind === 'request') void respond(message.number, message.request);
    };
    all.push(child);
    return Object.assign(child, { send });
  });
  return all;
}

/**
 * Shortens each `node:timers/promises` delay to one event loop turn during the test. Returns the requested durations.
 */
export function withoutPauses(context: TestContext): readonly number[] {
  const pauses: number[] = [];
  replace(context, timers, 'setTimeout', (milliseconds: number, value: unknown) => {
    pauses.push(milliseconds);
    return timers.setImmediate(value);
  });
  return pauses;
}

/** The names of the functions that each test has replaced. */
const replaced = new WeakMap<TestContext, readonly PropertyKey[]>();

/** Replaces a function of a built-in Node module during the test, including its named imports. */
export function replace<Module>(context: TestContext, module: Module, name: keyof Module, replacement: unknown): void {
  const real = module[name];
  const put = (value: unknown): void => {
    module[name] = value as typeof real;
    syncBuiltinESMExports();
  };
  put(replacement);
  // Hooks run in the order in which they were added, so a second hook would restore the first replacement.
  const names = replaced.get(context) ?? [];
  if (names.includes(name)) return;
  replaced.set(context, [...names, name]);
  context.after(() => put(real));
}
