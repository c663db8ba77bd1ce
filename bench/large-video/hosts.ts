// Runs a job as the operator would, with processes in place of pods: a broker, a coordinator with a workspace folder,
// preprocessing pods, and trainers that each have a node name and a disk of their own. As root, each also has its own host name and process IDs,
// so that trainers cannot share memory.

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { callCoordinator } from '@thaw/cli/job-control/running-job.ts';
import { workspaceShare } from '@thaw/common/features/folder-budget.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { coordinatorMemory } from '@thaw/common/system/glibc-memory.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { loaderEnvironment } from '@thaw/tasks/modalities/loader-layout.ts';
import { cachedFfmpeg } from '../../packages/setup/locations.mjs';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { compiledProgram } from '../../test/support/compiled-program.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { jsonLines } from '../../test/support/json-lines.ts';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { killMarked, markedProcesses } from '../../test/support/thaw-process.ts';

export interface HostedJobOptions {
  readonly folder: string;
  /** The coordinator's cache folder, which outlives the job. */
  readonly workspace: string;
  /** The room for features in the workspace. They are then in a tmpfs, which does not outlive the coordinator. */
  readonly storeBytes?: number | undefined;
  /** The job file's content. */
  readonly job: { readonly trainers: { readonly replicas: number }; readonly preprocessing?: object };
  /** The bucket's endpoint and credentials, which only the coordinator gets. */
  readonly bucketEnv: NodeJS.ProcessEnv;
  /** The null driver's settings; absent for CPU trainers. */
  readonly gpu?: NodeJS.ProcessEnv | undefined;
  /** The settings in which the first trainer's GPU differs. */
  readonly firstGpu?: NodeJS.ProcessEnv | undefined;
  /** The coordinator's metrics port. The trainers take the following ports, in the order in which they start. */
  readonly metricsPort?: number | undefined;
  /** Runs once the preprocessing pods of a job with that field have started. */
  readonly whilePreprocessing?: ((job: HostedJob) => Promise<void>) | undefined;
  /** A trainer's decoder sleeps this long for each video, which simulates slow decoding without using a core. */
  readonly decodeSeconds?: number | undefined;
}

interface Pod {
  /** The mark of its processes. */
  readonly id: string;
  readonly exited: Promise<unknown>;
}

const pollMilliseconds = 200;
const token = 'token-of-the-benchmark-0123456789abcdef';

export class HostedJob {
  /** The peak resident memory of any process of each role. */
  readonly peakBytes = { trainer: 0, coordinator: 0 };
  readonly #options: HostedJobOptions;
  readonly #folder: string;
  readonly #address: string;
  readonly #broker;
  readonly #jobs;
  readonly #pods = new Map<string, Pod>();
  readonly #started = performance.now();
  #trainersStarted = 0;
  #preprocessorsStarted = 0;
  /** The time from the start of the preprocessing pods to that of the trainers. */
  preprocessingSeconds = 0;
  #polls = 0;

  /** Starts a job, runs `work`, and then ends all of its processes. */
  static async run<T>(options: HostedJobOptions, work: (job: HostedJob) => Promise<T>): Promise<T> {
    const folder = await mkdtemp(path.join(options.folder, 'job-'));
    await Promise.all([
      writeFile(path.join(folder, 'job.yaml'), JSON.stringify(options.job)),
      compiledProgram('trainer'),
    ]);
    await countDecodes({ THAW_CACHE: options.workspace }, path.join(folder, 'coordinator.decodes'));
    const job = new HostedJob(options, folder, await freePorts());
    try {
      await job.restartCoordinator();
      if (options.job.preprocessing) await job.#preprocess();
      for (let i = 0; i < options.job.trainers.replicas; i++) await job.#startTrainer();
      return await work(job);
    } finally {
      await Promise.all([...job.#pods.keys()].map((name) => job.#remove(name)));
      job.#jobs.close();
      await (await job.#broker).stop();
    }
  }

  constructor(options: HostedJobOptions, folder: string, port: number) {
    this.#options = options;
    this.#folder = folder;
    this.#address = `127.0.0.1:${port}`;
    this.#broker = startNatsServer(natsServerFile() as string, ['-js', '-sd', path.join(folder, 'broker')]);
    this.#jobs = connectJobs(this.#address, { certificates: null, token });
  }

  /** The job's output folder. */
  get out(): string {
    return path.join(this.#folder, 'out');
  }

  get seconds(): number {
    return (performance.now() - this.#started) / 1000;
  }

  /** Waits until the status meets a condition. Throws if the job or its coordinator ends first. */
  async until(condition: (status: JobStatus__Output) => unknown): Promise<JobStatus__Output> {
    for (;;) {
      if (this.#polls++ % 10 === 0) this.#measureMemory();
      const status = await callCoordinator<JobStatus__Output>((options, done) =>
        this.#jobs.get({}, options, done),
      ).catch(() => null);
      if (status && !status.preprocessing?.podsWanted)
        for (const name of this.#podsOf('preprocessor')) await this.#remove(name);
      if (status && condition(status)) return status;
      if (status && ['Succeeded', 'Failed'].includes(status.state))
        throw new Error(`the job has ended: ${status.message}`);
      if (await Promise.race([this.#pods.get('coordinator')?.exited, delay(pollMilliseconds)]))
        throw new Error(
          `the coordinator has exited: ${readFileSync(path.join(this.#folder, 'coordinator.log'), 'utf8').slice(-2000)}`,
        );
    }
  }

  /** Like `kubectl scale`: the newest trainers get SIGTERM, and their disks are deleted. */
  async scale(replicas: number): Promise<void> {
    await callCoordinator((options, done) => this.#jobs.scale({ replicas }, options, done));
    while (this.#trainers().length < replicas) await this.#startTrainer();
    await Promise.all(
      this.#trainers()
        .slice(replicas)
        .map((name) => this.#remove(name, 'gracefully')),
    );
  }

  /** Kills the oldest trainer, deletes its disk, and starts another one. */
  async replaceTrainer(): Promise<void> {
    await this.#remove(this.#trainers()[0] as string);
    await this.#startTrainer();
  }

  /** Kills the oldest preprocessing pod, and starts another one. */
  async replacePreprocessor(): Promise<void> {
    await this.#remove(this.#podsOf('preprocessor')[0] as string);
    await this.#startPreprocessor();
  }

  /** Kills the coordinator, if there is one, and starts another one. */
  async restartCoordinator(): Promise<void> {
    await this.#remove('coordinator');
    await this.#start(
      'coordinator',
      [...limitedStore(this.#options), process.execPath, await compiledProgram('coordinator')],
      {
        ...coordinatorMemory,
        ...this.#options.bucketEnv,
        THAW_JOB_FILE: path.join(this.#folder, 'job.yaml'),
        THAW_JOB_UID: path.basename(this.#folder),
        THAW_OUT: path.join(this.#folder, 'out'),
        THAW_CACHE: this.#options.workspace,
        THAW_LISTEN: this.#address,
        THAW_METRICS_LISTEN: this.#metricsListen(0),
        THAW_PAGE_LISTEN: '127.0.0.1:0',
        THAW_NATS_URL: (await this.#broker).url,
      },
    );
  }

  /** A trainer's folder, which is also its TMPDIR, and its processes. */
  host(name: string): { readonly disk: string; readonly pids: number[] } {
    const pids = markedProcesses(this.#pods.get(name)?.id ?? '').map(({ pid }) => pid);
    return { disk: path.join(this.#folder, name), pids };
  }

  events(): JobEvent[] {
    return jsonLines(readFileSync(path.join(this.#folder, 'out', 'events.jsonl'), 'utf8')) as JobEvent[];
  }

  /** The number of videos that the processes of a role, including killed ones, have decoded. */
  async decodes(role: 'coordinator' | 'preprocessor' | 'trainer'): Promise<number> {
    return (await readFile(path.join(this.#folder, `${role}.decodes`)).catch(() => '')).length;
  }

  #metricsListen(offset: number): string {
    const { metricsPort } = this.#options;
    return `127.0.0.1:${metricsPort === undefined ? 0 : metricsPort + offset}`;
  }

  #trainers(): string[] {
    return this.#podsOf('trainer');
  }

  #podsOf(role: 'preprocessor' | 'trainer'): string[] {
    return [...this.#pods.keys()].filter((name) => name.startsWith(role));
  }

  async #preprocess(): Promise<void> {
    const { preprocessing } = await this.until(() => true);
    const started = this.seconds;
    for (let i = 0; i < (preprocessing?.podsWanted ?? 0); i++) await this.#startPreprocessor();
    await this.#options.whilePreprocessing?.(this);
    await this.until((status) => !status.preprocessing?.holdsTrainers);
    this.preprocessingSeconds = this.seconds - started;
  }

  async #startPreprocessor(): Promise<void> {
    const name = `preprocessor-${this.#preprocessorsStarted++}`;
    const env = { THAW_CACHE: await ownCache(path.join(this.#folder, name)) };
    await countDecodes(env, path.join(this.#folder, 'preprocessor.decodes'), this.#options.decodeSeconds);
    const command = [process.execPath, await compiledProgram('preprocessor')];
    await this.#start(name, command, { ...env, THAW_COORDINATOR: this.#address, THAW_TRAINER_NAME: name });
  }

  async #startTrainer(): Promise<void> {
    const name = `trainer-${this.#trainersStarted++}`;
    const [disk, { gpu }] = [path.join(this.#folder, name), this.#options];
    const ownGpu = this.#trainersStarted === 1 && this.#options.firstGpu;
    await mkdir(disk);
    const env = gpu
      ? { ...(await nullGpu(disk, { NODE_OPTIONS: '', ...gpu, ...ownGpu })).env, ...loaderEnvironment }
      : { THAW_CACHE: await ownCache(path.join(disk, 'cache')) };
    await countDecodes(env, path.join(this.#folder, 'trainer.decodes'), this.#options.decodeSeconds);
    const isolated = [
      'unshare',
      '--uts',
      '--pid',
      '--fork',
      '--mount-proc',
      'sh',
      '-c',
      'hostname "$0"; exec "$@"',
      name,
    ];
    const command = [...(process.getuid?.() === 0 ? isolated : []), process.execPath, await compiledProgram('trainer')];
    await this.#start(name, command, {
      ...env,
      TMPDIR: disk,
      THAW_COORDINATOR: this.#address,
      THAW_TRAINER_NAME: name,
      THAW_NODE_NAME: name,
      THAW_METRICS_LISTEN: this.#metricsListen(this.#trainersStarted),
    });
  }

  async #start(name: string, [program = '', ...args]: readonly string[], variables: NodeJS.ProcessEnv): Promise<void> {
    const [id, log] = [randomUUID(), openSync(path.join(this.#folder, `${name}.log`), 'a')];
    const env = { ...process.env, ...variables, THAW_REPLACED: '1', THAW_TOKEN: token, THAW_TEST_RUN: id };
    this.#pods.set(name, { id, exited: once(spawn(program, args, { env, stdio: ['ignore', log, log] }), 'exit') });
    closeSync(log);
  }

  async #remove(name: string, how?: 'gracefully'): Promise<void> {
    const pod = this.#pods.get(name);
    if (!pod) return;
    this.#measureMemory();
    this.#pods.delete(name);
    // The first process with the trainer's command line may be `unshare`.
    const trainer = markedProcesses(pod.id).findLast(({ role }) => role === 'trainer');
    if (how && trainer && process.kill(trainer.pid, 'SIGTERM'))
      await Promise.race([pod.exited, delay(30_000, null, { ref: false })]);
    await killMarked(pod.id);
    await rm(path.join(this.#folder, name), { recursive: true, force: true });
  }

  #measureMemory(): void {
    for (const { pid, role } of [...this.#pods.values()].flatMap(({ id }) => markedProcesses(id))) {
      if (role === 'trainer' || role === 'coordinator')
        this.peakBytes[role] = Math.max(this.peakBytes[role], peakBytesOf(pid));
    }
  }
}

/** A command prefix that mounts a small volume for the features. */
function limitedStore({ workspace, storeBytes }: HostedJobOptions): string[] {
  if (storeBytes === undefined) return [];
  const size = Math.max(1, Math.ceil(storeBytes / workspaceShare));
  const mount = `mkdir -p "$0" && mount -t tmpfs -o size=${size} tmpfs "$0" && exec "$@"`;
  const asRoot = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  return ['unshare', '--mount', ...asRoot, 'sh', '-c', mount, path.join(workspace, featureFolder)];
}

export function peakBytesOf(pid: number): number {
  try {
    return 1024 * Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0);
  } catch {
    return 0;
  }
}

/** Replaces a cache's ffmpeg with a script that appends one byte per input to `file`, and then runs the real one. */
async function countDecodes(env: NodeJS.ProcessEnv, file: string, sleepSeconds = 0): Promise<void> {
  const wrapper = cachedFfmpeg(env);
  await rm(path.join(env.THAW_CACHE as string, 'ffmpeg'), { recursive: true });
  await mkdir(path.dirname(wrapper), { recursive: true });
  const sleep = sleepSeconds > 0 ? `sleep ${sleepSeconds}; ` : '';
  // A run without raw output reads only a header. The runs on compact copies are not counted either.
  const count = `case "$*" in *libx264* | *-probesize*) ;; *rawvideo*) for one; do [ "$one" != -i ] || { ${sleep}echo >>'${file}'; }; done; esac`;
  const script = `#!/bin/sh\n${count}\nexec '${cachedFfmpeg(process.env)}' "$@"\n`;
  await writeFile(wrapper, script, { mode: 0o755 });
}
