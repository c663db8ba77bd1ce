// The command `thaw run JOB`, which trains on this machine, or with --resume goes on with a run that was stopped. It
// starts the processes, shows what the coordinator says, ends everything in order whatever happens, and reports the
// result. It decides nothing about the training.

import path from 'node:path';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { Command } from 'commander';
import { addFieldOptions, fieldsOf, listenAddress, wholeNumber } from '../arguments/options.ts';
import { outputFolder, shownPath, typedPath } from '../arguments/paths.ts';
import { addClusterOptions } from '../cluster/cluster-options.ts';
import { trainOnCluster } from '../cluster/run-on-cluster.ts';
import type { Child } from '../processes/child.ts';
import { startDetached } from '../processes/detached.ts';
import { watchSignals } from '../processes/signals.ts';
import { isForSweep, sweepFolder, sweepHere } from '../sweep/sweep-command.ts';
import { sweepOnCluster } from '../sweep/sweep-on-cluster.ts';
import { createRunView } from '../view/open-run-view.ts';
import { type RunEnding, type RunView, viewMode } from '../view/run-view.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { jobFileFor, namesTrainers, parsedJob } from './job-to-run.ts';
import { localTrainers } from './local-trainers.ts';
import { checkedEnding } from './model-check.ts';
import { newestRunFolder, nextRunFolder } from './next-run.ts';
import { refused } from './run-ending.ts';
import { exitStatus, type RunOptions } from './run-options.ts';
import { train } from './train-run.ts';

export function runCommand(world: World): Command {
  const command = new Command('run')
    .description('fine-tune on this machine, or with --kube on a cluster')
    .argument(
      '[job]',
      'job file (YAML), or a folder or table (.csv) of samples, for which one is written; not needed with --resume',
    )
    .option('--trainers <n>', 'trainer processes; the result does not depend on their number', wholeNumber)
    .option(
      '--folds <n>',
      'cross-validation: train n times, and test each time on another n-th of the samples',
      wholeNumber,
    )
    .option('--out <folder>', 'folder of the result (default: output.uri of the job, else out/NAME)')
    .option('--resume <folder>', 'go on with the run that was stopped in this output folder')
    .option('--finish', 'with --resume: train no more, and make a model of the best epoch so far', false)
    .option(
      '--overwrite',
      'replace the result that the folder holds; with --kube: begin a job that is over anew',
      false,
    )
    .option('--fresh', 'train every stage, also those that were trained before', false)
    .option(
      '--listen <address>',
      'host or host:port that the processes of the run listen on',
      listenAddress,
      '127.0.0.1:0',
    )
    .option('--certs <folder>', 'mutual TLS with the certificates of this folder (made by thaw certs)')
    .option('--insecure-plaintext', 'listen to other machines without certificates', false)
    .option('--detach', 'train on without this terminal, and write into OUT.log instead', false)
    .option('--json', 'events as JSON lines on stdout', false)
    .action(async (given: string | undefined, options: RunOptions, command: Command) => {
      const wrong = misunderstood(given, options);
      if (wrong !== null) command.error(`error: ${wrong}`);
      const job = given === undefined ? undefined : await jobFileFor(world, given, options);
      if (options.detach) return world.exitWith(await runDetached(world, job, options));
      if (await isForSweep(world, job, options)) {
        const status =
          options.kube && job !== undefined ? sweepOnCluster(world, job, options) : sweepHere(world, job, options);
        return world.exitWith(await status);
      }
      const train = (view: () => RunView): Promise<RunEnding> =>
        options.kube && job !== undefined
          ? trainOnCluster(world, job, options, view)
          : trainHere(world, job ?? null, options, view());
      world.exitWith(await showRun(world, options, train));
    });
  return addClusterOptions(addFieldOptions(command), { onlyHere });
}

/**
 * Options that a cluster has no use for: it has the result in its workspace, keeps what was trained, and makes its own
 * certificates.
 */
const onlyHere = ['out', 'resume', 'finish', 'fresh', 'detach', 'listen', 'certs', 'insecure-plaintext'];

function misunderstood(job: string | undefined, options: RunOptions): string | null {
  const { resume, out, overwrite, finish, folds } = options;
  if (finish && resume === undefined) return '--finish ends a run that was stopped: found no --resume FOLDER';
  if (resume === undefined) return job === undefined ? "missing required argument 'job'" : null;
  if (job === undefined && fieldsOf(options).length > 0)
    return '--resume goes on with the job that was begun: found --set, --epochs or --gpus too, expected none of them';
  if (folds !== undefined)
    return '--resume goes on with the folds that were begun: found --folds too, expected --resume alone';
  if (overwrite)
    return '--resume keeps what the folder holds, --overwrite replaces it: found both, expected one of them';
  return out === undefined ? null : '--resume names the output folder already: found --out too, expected one of them';
}

/** Shows a run until its end, and returns the exit status. */
async function showRun(
  { stdout, stderr, env }: World,
  { json }: RunOptions,
  train: (view: () => RunView) => Promise<RunEnding>,
): Promise<number> {
  const mode = viewMode({ json, isTerminal: stderr.isTTY === true, env });
  let opened: RunView | null = null;
  // The view is opened only when there is something to show: a login to a cluster may have to ask for something first.
  const view = (): RunView => {
    opened ??= createRunView({ mode, stdout, stderr, clock: systemClock });
    return opened;
  };
  const ending = await train(view);
  view().end(ending);
  return exitStatus[ending.kind];
}

async function trainHere(world: World, jobFile: string | null, given: RunOptions, view: RunView): Promise<RunEnding> {
  const { env } = world;
  const local = await parsedJob(world, jobFile, given)
    .then((parsed) => ({ parsed, ...localTrainers(parsed, given, env) }))
    .catch(toThawError);
  if (local instanceof ThawError) return refused(local);
  const { parsed, warning, ...overrides } = local;
  const options = { ...given, ...overrides };
  if (warning) view.warn(warning);
  const named = outputFolder(world, parsed, options.resume ?? options.out);
  const isNextRun = parsed.job.spec.repeat !== undefined && options.resume === undefined;
  const out = isNextRun ? await nextRunFolder(world, named, systemClock.wall()).catch(toThawError) : named;
  if (out instanceof ThawError) return refused(out);
  const children: Child[] = [];
  const stopping = watchSignals(env, () => {
    for (const child of children) void child.stop(0);
  });
  const { trainers: ofJob } = parsed.job.spec;
  const isAutoscaled = ofJob.autoscale !== undefined || (options.trainers === undefined && !namesTrainers(parsed));
  const ending = await train({
    world,
    jobFile: jobFile === null ? null : path.resolve(world.cwd, jobFile),
    out,
    options,
    trainers: options.trainers ?? ofJob.replicas,
    isAutoscaled: () => isAutoscaled,
    ofJob,
    view,
    stopping,
    children,
  }).finally(() => stopping.release());
  return checkedEnding(world, out, ending, view);
}

/**
 * Starts the same command without this terminal, and returns once its run is under way, or with its status where it
 * fails.
 */
async function runDetached(world: World, file: string | undefined, options: RunOptions): Promise<number> {
  const parsed = (await isForSweep(world, file, options)) ? null : await parsedJob(world, file ?? null, options);
  const out = parsed
    ? outputFolder(world, parsed, options.resume ?? options.out)
    : await sweepFolder(world, file, options);
  const log = `${out}.log`;
  const started = await startDetached(world, log);
  if (!started.isUnderWay) {
    writeText(world.stderr, started.said);
    return started.status;
  }
  const run = parsed?.job.spec.repeat && options.resume === undefined ? await newestRunFolder(out) : out;
  const shown = typedPath(world, run);
  const { command } = world;
  const lines = [
    `${shownPath(world, run)} is under way, without this terminal`,
    `status  ${command} status ${shown} --watch`,
    `stop    ${command} cancel ${shown}`,
    `log     ${shownPath(world, log)}`,
  ];
  writeText(world.stdout, `${lines.join('\n')}\n`);
  return 0;
}
