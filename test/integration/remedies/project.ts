// A user's folder with a job, in which commands run in this process. The command line and the coordinator are real, up to
// the coordinator's first decision. Scripted trainers then take its core to the end of the job.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type FakeRunProcess, fakeRunProcesses } from '@thaw/cli/processes/testing/run-processes.ts';
import { allCommands } from '@thaw/cli/program/all-commands.ts';
import { runCommandLine } from '@thaw/cli/program/run-command-line.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { checkpointStore } from '@thaw/coordinator/adapters/checkpoint-store.ts';
import { eventLine } from '@thaw/coordinator/core/state/event-log.ts';
import type { CoreEvent } from '@thaw/coordinator/core/state/events.ts';
import type { JobState } from '@thaw/coordinator/core/state/state.ts';
import { openMetricsEndpoint } from '@thaw/coordinator/metrics/metrics-endpoint.ts';
import { readEnvironment } from '@thaw/coordinator/program/environment.ts';
import { serveOptions } from '@thaw/coordinator/program/serve-options.ts';
import { prepareRun } from '@thaw/coordinator/resume/prepare-run.ts';
import type { Coordinator } from '@thaw/coordinator/runtime/coordinator.ts';
import { serveJob } from '@thaw/coordinator/serve-job.ts';
import { JobDriver } from '@thaw/coordinator/testing/builders.ts';
import { checkpointIn } from '@thaw/coordinator/testing/stopped-job.ts';
import { setField } from '@thaw/job/set-fields.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { parseDocument } from 'yaml';

export const checkpointSteps = { older: 1, newest: 2 };

export class Project {
  readonly cwd: string;
  readonly out: string;
  readonly #cacheDirectory: string;
  env: NodeJS.ProcessEnv = {};
  /** The files of the stopped run's training states, oldest first. */
  readonly states: string[] = [];
  #started: JobState | undefined;

  constructor(cwd: string) {
    this.cwd = cwd;
    this.out = path.join(cwd, 'out');
    this.#cacheDirectory = path.join(cwd, 'cache');
  }

  /** Lets the launcher start its coordinators in this process, until the test ends. */
  async host(context: TestContext, natsUrl: string): Promise<void> {
    const machine = await fakeRunProcesses(context, async (coordinator) => {
      const ending = await firstState(coordinator, natsUrl).then((state) => {
        this.#started = state;
        return { code: 'Cancelled', message: 'the job has started' };
      }, toThawError);
      coordinator.send({ ready: false, code: ending.code, message: ending.message });
    });
    this.env = machine.env;
  }

  /** Runs a command line. `job` is the job that it has started, without trainers. */
  async run(line: string) {
    const world = { ...capturedWorld({ cwd: this.cwd, cacheDirectory: this.#cacheDirectory }), env: this.env };
    await runCommandLine(world, allCommands(world), argvOf(line));
    const state = this.#started;
    this.#started = undefined;
    const job = state && Object.assign(new JobDriver(state.plan), { state });
    return { status: world.status(), said: world.stdoutText() + world.stderrText(), job };
  }

  /** Checks that a command line reaches its action, without running it. */
  async parse(line: string): Promise<void> {
    const reached = new Error('the action was reached');
    const program = allCommands(capturedWorld({ cwd: this.cwd, cacheDirectory: this.#cacheDirectory }));
    await assert.rejects(program.hook('preAction', () => Promise.reject(reached)).parseAsync(argvOf(line)), reached);
  }

  /** Writes a `FIELD=VALUE` into the job file. */
  async edit(setting: string): Promise<void> {
    const [file, { path: field, value }] = [path.join(this.cwd, 'job.yaml'), setField(setting)];
    const job = parseDocument(await readFile(file, 'utf8'));
    job.setIn(field, value);
    await writeFile(file, String(job));
  }

  /** Starts the job, and ends it with an event after two checkpoints. Returns its failure. */
  async stop(event: CoreEvent): Promise<JobState['failure']> {
    const { job, said } = await this.run('thaw run JOB');
    const { plan } = job?.state ?? assert.fail(said);
    const play = new JobDriver(plan).gather(1);
    while (play.kind() !== 'train') play.reportAll();
    const blobs = diskBlobStore(resultFiles(this.out).blobs);
    for (const step of Object.values(checkpointSteps)) {
      const state = { digest: await blobs.put(String(step)), bytes: 1 };
      await checkpointStore(blobs).keep({ ...checkpointIn(play, 0, [5]), step, state, at: play.now }, []);
      this.states.push(await blobs.file(state.digest));
    }
    play.dispatch(event);
    const { outbox, phase, failure } = play.state;
    await writeFile(resultFiles(this.out).events, outbox.map((one) => `${eventLine(one)}\n`).join(''));
    // The broker does not know this uid, so a resume reads the job's state from the folder.
    await writeJobMarker(this.out, { ...plan, uid: randomUUID(), pid: null, state: phase });
    return failure;
  }

  /** Whether a cluster would continue the stopped run if the job file were applied again. */
  async isContinuedOnCluster(): Promise<boolean> {
    const jobText = await readFile(path.join(this.cwd, 'job.yaml'), 'utf8');
    const job = { jobText, fileName: 'job.yaml', baseDir: this.cwd, cacheDirectory: this.#cacheDirectory };
    const { prepared } = await prepareRun({ ...job, out: this.out, takeOver: false, earlierJob: 'continue' }, null);
    return prepared.plan.earlierJob?.isResumed === true;
  }
}

function argvOf(line: string): string[] {
  return ['node', ...line.replace('JOB', 'job.yaml').replace('OUT', 'out').split(' ')];
}

/** Runs a coordinator with the launcher's environment until it has started or resumed the job. */
async function firstState({ env }: FakeRunProcess, natsUrl: string): Promise<JobState> {
  // A launched coordinator would read this process's stdin.
  const options = await serveOptions(process, { ...readEnvironment(env), launched: false });
  const metrics = await openMetricsEndpoint('127.0.0.1:0');
  let first: JobState | undefined;
  async function cancelOnceStarted(coordinator: Coordinator): Promise<void> {
    const before = coordinator.state.eventSequence;
    // A job that knows its engine looks for cached stages before it has trainers.
    const isStarting = ({ eventSequence, engine, reuseKnown }: JobState) =>
      eventSequence === before || (engine && !reuseKnown);
    while (isStarting(coordinator.state) && !coordinator.ended) await delay(1);
    first = coordinator.state;
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
  }
  const last = await serveJob({
    ...options,
    launched: true,
    pageListen: '',
    metrics: { ...metrics, serving: (_, coordinator) => void cancelOnceStarted(coordinator) },
    pause: { stage: 0, epochs: 1 },
    openLog: () => createLogger({ name: 'test', level: 'silent' }),
    openNats: async () => ({ coordinator: natsUrl, trainer: natsUrl }),
    warn: () => undefined,
    ready: () => undefined,
    onShutdownHandle: () => undefined,
  }).finally(metrics.close);
  const { pause: _, ...plan } = last.plan;
  // Scripted trainers report two classes for every split.
  return {
    ...(first ?? last),
    plan: { ...plan, ...(plan.retention && { retention: { ...plan.retention, classes: 2 } }) },
  };
}
