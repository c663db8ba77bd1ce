// The target of fault injection: a run's processes, folders, events and trained steps. One instance covers the run
// across all its resumes.

import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { readRunAddress } from '@thaw/results/output-folder/run-address.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { engineFaultEnv } from '../../support/engine-fault.ts';
import { ownCache } from '../../support/own-cache.ts';
import { mountSmallDisk, type SmallDisk } from '../../support/small-disk.ts';
import { type StepLog, stepLog } from '../../support/step-log.ts';
import {
  type Ended,
  eventsOf,
  killAll,
  type Relative,
  startThaw,
  type ThawProcess,
} from '../../support/thaw-process.ts';
import { inNetworkOf, networkOf, ownNetwork } from './network.ts';

export type Event = ReturnType<typeof eventsOf>[number];

export interface RunOptions {
  /** The folder that contains the job file. */
  readonly folder: string;
  /** Name of the run's output folder, which is next to the job file. */
  readonly name: string;
  readonly trainers: number;
  readonly ownNetwork: boolean;
  /** Whether the output folder and the cache each get their own small disk. */
  readonly ownDisks: boolean;
  /** Whether the trainers are on two nodes, and so have nats-servers of their own. */
  readonly hasNodes?: boolean;
  /** Overrides of the job file's fields. */
  readonly set?: readonly string[];
  /** Further variables for the run. */
  readonly env?: NodeJS.ProcessEnv | undefined;
}

/** Several times the job's disk usage. */
const diskMegabytes = 48;

export class RunUnderTest {
  readonly #root: string;
  readonly out: string;
  readonly cache: string;
  readonly engineFaultFile: string;
  readonly steps: StepLog;
  readonly #options: RunOptions;
  readonly #disks: (SmallDisk | null)[] = [];
  readonly #over = new AbortController();
  /** The initial command, followed by each resume command. */
  readonly #processes: ThawProcess[] = [];
  /** Whether the latest command has exited. */
  #isEnded = false;

  constructor(options: RunOptions) {
    this.#options = options;
    this.#root = path.join(options.folder, options.name);
    this.out = path.join(this.#root, 'output-disk', 'out');
    this.cache = path.join(this.#root, 'cache-disk', 'cache');
    this.engineFaultFile = path.join(this.#root, 'engine-fault');
    this.steps = stepLog(resultFiles(this.out).logs);
  }

  async start(): Promise<void> {
    for (const folder of [this.out, this.cache].map((inside) => path.dirname(inside))) {
      await mkdir(folder, { recursive: true });
      if (this.#options.ownDisks) this.#disks.push(await mountSmallDisk(folder, diskMegabytes));
    }
    await ownCache(this.cache);
    const overrides = (this.#options.set ?? []).flatMap((field) => ['--set', field]);
    await this.#run('job.yaml', ...overrides, '--trainers', String(this.#options.trainers), '--out', this.out);
  }

  async resume(): Promise<void> {
    await this.#run('--resume', this.out);
  }

  async #run(...args: readonly string[]): Promise<void> {
    this.#isEnded = false;
    const through = this.#options.ownNetwork ? ownNetwork : [];
    const nodeNames = `--require ${JSON.stringify(path.join(repositoryRoot, 'test/e2e/chaos/node-names.cjs'))}`;
    const faults = engineFaultEnv(this.engineFaultFile);
    const preloads = [faults.NODE_OPTIONS, this.#options.hasNodes && nodeNames, this.#options.env?.NODE_OPTIONS];
    const env = {
      ...this.#options.env,
      THAW_CACHE: this.cache,
      THAW_LOG_LEVEL: 'debug',
      ...faults,
      NODE_OPTIONS: preloads.filter(Boolean).join(' '),
    };
    this.#processes.push(await startThaw(['run', ...args, '--json'], { cwd: this.#options.folder, env, through }));
  }

  /** Waits for the latest command to exit. */
  async ended(): Promise<Ended> {
    const ended = await this.#now().ended;
    this.#isEnded = true;
    return ended;
  }

  /** Stops injecting faults, and ends the active ones. */
  close(): void {
    this.#over.abort();
  }

  async kill(): Promise<void> {
    this.close();
    await killAll(this.#now());
  }

  /** Unmounts the run's disks and deletes its files. */
  async remove(): Promise<void> {
    for (const disk of this.#disks) await disk?.unmount();
    await rm(this.#root, { recursive: true, force: true });
  }

  get isOver(): boolean {
    return this.#over.signal.aborted;
  }

  /** False also while a stopped run waits to be resumed. */
  get isRunning(): boolean {
    return !this.isOver && !this.#isEnded;
  }

  get pid(): number {
    return this.#now().pid;
  }

  get events(): readonly Event[] {
    return this.#processes.flatMap((thaw) => eventsOf(thaw.stdout()));
  }

  /** The pids of a role's processes, in start order. */
  async processes(of: Relative['role']): Promise<number[]> {
    const family = await this.#now().family();
    const pids = family.filter(({ role }) => role === of).map(({ pid }) => pid);
    return pids.sort((a, b) => a - b);
  }

  trainers(): Promise<number[]> {
    return this.processes('trainer');
  }

  async coordinatorPort(): Promise<number> {
    const where = await readRunAddress(this.out);
    return Number(where?.address.split(':').at(-1));
  }

  /** Runs another `thaw` command in the run's network namespace, and ignores its exit status. */
  async thaw(args: readonly string[]): Promise<void> {
    const through = this.#options.ownNetwork ? networkOf(this.pid) : [];
    const env = { THAW_CACHE: this.cache };
    await (await startThaw(args, { cwd: this.#options.folder, env, through })).ended;
  }

  /** Returns the program's stdout, or an empty string if the namespace has disappeared with the run. */
  async inNetwork(program: string, ...args: string[]): Promise<string> {
    return inNetworkOf(this.pid, program, ...args).catch((thrown: Error) => {
      // The process may be gone shortly before its exit is reported.
      const isGone = !this.isRunning || thrown.message.includes('cannot open /proc/');
      if (isGone) return '';
      throw thrown;
    });
  }

  /** Sleeps, but returns early when the run ends. */
  async pause(milliseconds: number): Promise<void> {
    await delay(Math.max(0, milliseconds), undefined, { signal: this.#over.signal }).catch(() => undefined);
  }

  #now(): ThawProcess {
    const newest = this.#processes.at(-1);
    if (!newest) throw new Error('the run was not started');
    return newest;
  }
}
