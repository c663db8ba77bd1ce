// Starts the processes of a local run, follows them until the run ends, and always shuts them down in order.

import path from 'node:path';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { pageUrl } from '@thaw/results/page-url.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { fieldOverrides } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { type LocalRun, startLocalRun, stopInOrder, type WireOptions } from '../processes/local-run.ts';
import type { RunEnding } from '../view/run-view.ts';
import { type FollowOutcome, followJob } from './follow-job.ts';
import { endingOf, endingOfError } from './run-ending.ts';
import type { Run, RunOptions } from './run-options.ts';

/** Grace period for each kind of process to exit after the job ends. */
const endMilliseconds = 3000;
/** Grace period for each kind of process to exit after Ctrl-C, once the checkpoint is saved. */
const interruptedMilliseconds = 1000;

export async function train(run: Run): Promise<RunEnding> {
  const { children, stopping, view } = run;
  let hasStarted = false;
  void stopping.requested.then((signal) => view.stopping(stoppingMessage(signal, hasStarted)));
  let ending: RunEnding;
  try {
    const local = await start(run);
    hasStarted = true;
    ending = await endingOf(run, await follow(run, local));
  } catch (thrown) {
    ending = endingOfError(run, toThawError(thrown));
  }
  await stopInOrder(children, stopping.isRequested ? interruptedMilliseconds : endMilliseconds);
  return ending;
}

/** The message shown after the first signal. Training cannot start before the coordinator is listening. */
function stoppingMessage(signal: NodeJS.Signals, hasStarted: boolean): string {
  const prefix = signal === 'SIGINT' ? 'stopping' : `stopping after ${signal}`;
  return `${prefix}: ${hasStarted ? 'saving a checkpoint' : 'training has not started'}; Ctrl-C again quits immediately`;
}

function start(run: Run): Promise<LocalRun> {
  const { world, jobFile, out, options, trainers, ofJob, view, pause, stopping, children } = run;
  const { stagesSince = options.fresh ? Date.now() : 0 } = run;
  const { overwrite, finish, allowEngineChange, trainers: trainersOverride } = options;
  const resume = options.resume !== undefined;
  const { env, cacheDirectory, spawn } = world;
  const wire = wireOptions(world, options);
  const starting = (activity: string): void => view.starting(activity);
  return Promise.race([
    startLocalRun(
      {
        jobFile,
        out,
        overwrite,
        stagesSince,
        resume,
        pause,
        finish,
        allowEngineChange,
        trainersOverride,
        set: fieldOverrides(options),
        trainers,
        threads: ofJob.threads,
        gpus: ofJob.gpus,
        engine: ofJob.engine,
        wire,
        env,
        cacheDirectory,
        spawn,
        starting,
        warn: (message) => view.warn(message),
        stopping,
      },
      children,
    ),
    stopping.requested.then((signal) => {
      throw new ThawError('Cancelled', `${signal} before training started`);
    }),
  ]);
}

function follow(
  { world, out, trainers, isAutoscaled, ofJob, view, stopping }: Run,
  local: LocalRun,
): Promise<FollowOutcome> {
  view.page({ url: pageUrl(local.pageAddress, local.access.token) });
  world.notifyStarted();
  view.starting(trainers === 1 ? 'starting 1 trainer' : `starting ${trainers} trainers`);
  // A run that starts with fewer trainers than trainers.min may also continue with that number.
  const trainerCounts = { wanted: trainers, min: Math.min(ofJob.min, trainers) };
  return followJob(local, {
    eventsFile: resultFiles(out).events,
    view,
    stopping,
    trainers: trainerCounts,
    autoscale: { isAutoscaled, yieldsToUser: ofJob.autoscale === undefined },
  });
}

function wireOptions({ cwd, env }: World, { listen, certs, insecurePlaintext }: RunOptions): WireOptions {
  const folder = certs ?? env.THAW_CERTS;
  return { listen, certificates: folder ? path.resolve(cwd, folder) : null, isPlaintextAllowed: insecurePlaintext };
}
