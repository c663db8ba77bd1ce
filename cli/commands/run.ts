// The command `thaw run JOB`, which trains locally or, with --resume, resumes a stopped run. It starts the processes,
// displays the coordinator's progress, always shuts down gracefully, and reports the outcome. All training decisions
// are the coordinator's.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { runsOf } from '@thaw/coordinator/repeat/conclude-run.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { runName } from '@thaw/job/run-names.ts';
import { isRunAlive, readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import { addFieldOptions, fieldOverrides, listenAddress, positiveInteger } from '@thaw/terminal/command/options.ts';
import { outputFolder, shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import { protectInputs } from '@thaw/terminal/command/protect-inputs.ts';
import { watchSignals } from '@thaw/terminal/command/signals.ts';
import { assignGpus, availableGpu } from '@thaw/terminal/command/trainer-gpus.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { addClusterOptions } from '../cluster/cluster-options.ts';
import { trainOnCluster } from '../cluster/run-on-cluster.ts';
import { jobFiles, namedInputs } from '../destinations/job-inputs.ts';
import { protectFromPruning, requireRunDestination } from '../destinations/run-destination.ts';
import type { Child } from '../processes/child.ts';
import { startDetached } from '../processes/detached.ts';
import { isForSweep, sweepFolder, sweepLocally } from '../sweep/sweep-command.ts';
import { sweepOnCluster } from '../sweep/sweep-on-cluster.ts';
import { createRunView } from '../view/open-run-view.ts';
import { type RunEnding, type RunView, viewMode } from '../view/run-view.ts';
import { idleOptionWarnings } from './idle-options.ts';
import { taskOption } from './init.ts';
import { chosenJob, hasExplicitReplicas, jobFileFor } from './job-to-run.ts';
import { withExportChecks } from './model-check.ts';
import { refused } from './run-ending.ts';
import { defaultListenAddress, exitStatus, type RunOptions } from './run-options.ts';
import { train } from './train-run.ts';

interface LocalTrainers {
  /** Replaces the job's number of trainers; absent if that number applies. */
  readonly trainers?: number;
  readonly warning?: string;
}

export function runCommand(world: World): Command {
  const command = new Command('run')
    .description('fine-tune a model on CPUs or GPUs, locally or on Kubernetes, or resume from a checkpoint')
    .argument(
      '[job]',
      'job file (YAML), or a dataset (folder or CSV/JSONL/Parquet file) to create one for; not needed with --resume',
    )
    .addOption(taskOption())
    .option(
      '--trainers <n>',
      'number of data-parallel trainer processes; does not affect the trained model',
      positiveInteger,
    )
    .option(
      '--folds <n>',
      'run n-fold cross-validation: train n times, testing on a different fold each time',
      positiveInteger,
    )
    .option('--out <folder>', "output folder (default: the job's output.uri, or out/NAME)")
    .option('--resume <folder>', 'resume the stopped run in this output folder from its latest checkpoint')
    .option('--finish', 'with --resume: skip the remaining training and export the best epoch so far', false)
    .option(
      '--allow-engine-change',
      'with --resume: continue on other hardware, even if the run is then not reproducible',
    )
    .option(
      '--overwrite',
      'replace an existing run in the output folder; with --kube, start over instead of continuing an earlier job',
      false,
    )
    .option('--fresh', 'train every stage instead of reusing cached stages', false)
    .option(
      '--listen <address>',
      "host or host:port that the run's processes listen on",
      listenAddress,
      defaultListenAddress,
    )
    .option('--certs <folder>', 'use mutual TLS with the certificates in this folder (from thaw certs)')
    .option('--insecure-plaintext', 'accept connections from other machines without TLS', false)
    .option('--detach', 'run in the background and log to OUTPUT_FOLDER.log', false)
    .option('--json', 'print events as JSON lines to stdout', false)
    .action(async (given: string | undefined, options: RunOptions, command: Command) => {
      const usageProblem = usageError(given, options);
      if (usageProblem !== null) command.error(`error: ${usageProblem}`);
      const job = given === undefined ? undefined : await jobFileFor(world, given, options);
      const isSweep = await isForSweep(world, job, options);
      if (isSweep && options.finish)
        command.error(
          'error: --finish applies to one run, not to a sweep; to finish a trial, use --resume FOLDER/trials/NUMBER',
        );
      if (options.detach) return world.exitWith(await runDetached(world, job, options));
      if (isSweep) {
        if (options.resume !== undefined && fieldOverrides(options).length > 0 && job === undefined)
          command.error(
            'error: --resume uses the stored sweep, so it cannot be combined with --set, --epochs or --gpus',
          );
        const status =
          options.kube && job !== undefined ? sweepOnCluster(world, job, options) : sweepLocally(world, job, options);
        return world.exitWith(await status);
      }
      const train = (view: () => RunView): Promise<RunEnding> =>
        options.kube && job !== undefined
          ? trainOnCluster(world, job, options, view)
          : trainLocally(world, job ?? null, options, view());
      world.exitWith(await showRun(world, options, train));
    });
  return addClusterOptions(addFieldOptions(command), { localOnly: localOnlyOptions });
}

/**
 * Options that do not apply to a cluster, which stores outputs and checkpoints in its workspace and issues its own
 * certificates.
 */
const localOnlyOptions = [
  'out',
  'resume',
  'finish',
  'allow-engine-change',
  'fresh',
  'detach',
  'listen',
  'certs',
  'insecure-plaintext',
];

function usageError(job: string | undefined, options: RunOptions): string | null {
  const { resume, out, overwrite, finish, folds } = options;
  if (finish && resume === undefined) return '--finish requires --resume FOLDER';
  if (options.allowEngineChange && resume === undefined) return '--allow-engine-change requires --resume FOLDER';
  if (resume === undefined) return job === undefined ? "missing required argument 'job'" : null;
  if (options.task) return '--resume uses the stored job, so it cannot be combined with --task';
  if (folds !== undefined) return '--resume uses the stored folds, so it cannot be combined with --folds';
  if (overwrite) return '--resume continues the existing run, so it cannot be combined with --overwrite';
  return out === undefined ? null : '--resume already sets the output folder, so it cannot be combined with --out';
}

/** Shows a run until its end, and returns the exit status. */
async function showRun(
  { stdout, stderr, env }: World,
  { json }: RunOptions,
  train: (view: () => RunView) => Promise<RunEnding>,
): Promise<number> {
  const mode = viewMode({ json, isTerminal: stderr.isTTY === true, env });
  let opened: RunView | null = null;
  // Open the view lazily, because a cluster login may need to prompt on the terminal first.
  const view = (): RunView => {
    opened ??= createRunView({ mode, stdout, stderr, clock: systemClock });
    return opened;
  };
  const ending = await train(view);
  view().end(ending);
  return exitStatus[ending.kind];
}

async function trainLocally(
  world: World,
  jobFile: string | null,
  given: RunOptions,
  view: RunView,
): Promise<RunEnding> {
  const { env } = world;
  const local = await chosenJob(world, jobFile, given)
    .then((chosen) => ({ ...chosen, ...localTrainers(chosen.parsed, given, env) }))
    .catch(toThawError);
  if (local instanceof ThawError) return refused(local);
  const { parsed, file, inherited, notice, warning, stagesSince, ...overrides } = local;
  const options = { ...given, ...overrides, set: [...inherited, ...given.set] };
  if (notice) view.warn(notice);
  if (warning) view.warn(warning);
  for (const idle of idleOptionWarnings(parsed, given)) view.warn(idle);
  const out = await runFolder(world, parsed, jobFile, options).catch(toThawError);
  if (out instanceof ThawError) return refused(out);
  const children: Child[] = [];
  const stopping = watchSignals(env, () => {
    for (const child of children) void child.stop(0);
  });
  const { trainers: jobTrainers } = parsed.job.spec;
  const isAutoscaled =
    jobTrainers.autoscale !== undefined || (options.trainers === undefined && !hasExplicitReplicas(parsed));
  const ending = await train({
    world,
    jobFile: file === null ? null : path.resolve(world.cwd, file),
    out,
    options,
    trainers: options.trainers ?? jobTrainers.replicas,
    isAutoscaled: () => isAutoscaled,
    ofJob: jobTrainers,
    ...(stagesSince && !options.fresh && { stagesSince }),
    view,
    stopping,
    children,
  }).finally(() => stopping.release());
  return withExportChecks(world, out, ending, view);
}

/** Returns the run's output folder, after checking it for a new run. Throws OutputConflict or StorageFailed. */
async function runFolder(
  world: World,
  parsed: ParsedJob,
  jobFile: string | null,
  options: RunOptions,
): Promise<string> {
  const configured = outputFolder(world, parsed, options.resume ?? options.out);
  if (jobFile === null || options.resume !== undefined) return configured;
  const { repeat } = parsed.job.spec;
  const out = repeat ? await nextRunFolder(world, configured, systemClock.wall()) : configured;
  const given = jobFiles(world, parsed, jobFile);
  const certificates = options.certs ?? world.env.THAW_CERTS;
  await requireRunDestination(world, out, certificates ? { ...given, files: [jobFile, certificates] } : given);
  if (repeat) await protectFromPruning(world, { link: configured, out, keep: repeat.keep }, given);
  return out;
}

/**
 * Restarts this command in the background. Returns 0 once the run has started, or the exit status if it fails to start.
 */
async function runDetached(world: World, file: string | undefined, options: RunOptions): Promise<number> {
  const parsed = (await isForSweep(world, file, options))
    ? null
    : (await chosenJob(world, file ?? null, options)).parsed;
  const out = parsed
    ? outputFolder(world, parsed, options.resume ?? options.out)
    : await sweepFolder(world, file, options);
  const log = `${out}.log`;
  await requireWritableFile(log, "writing the run's log");
  if (file !== undefined)
    await protectInputs(
      world,
      { option: '--out', writes: [log] },
      parsed ? namedInputs(jobFiles(world, parsed, file)) : [file],
    );
  const started = await startDetached(world, log);
  if (!started.isUnderWay) {
    writeText(world.stderr, started.output);
    return started.status;
  }
  const run = parsed?.job.spec.repeat && options.resume === undefined ? await newestRunFolder(out) : out;
  const shown = typedPath(world, run);
  const { command } = world;
  const lines = [
    `${shownPath(world, run)} is running in the background`,
    `status  ${command} status ${shown} --watch`,
    `stop    ${command} cancel ${shown}`,
    `log     ${shownPath(world, log)}`,
  ];
  writeText(world.stdout, `${lines.join('\n')}\n`);
  return 0;
}

/**
 * Fits a job's trainers to this machine's GPUs, and points out a GPU that the job would leave idle. Throws
 * EngineUnavailable if the job needs a GPU and there is none, or if --trainers exceeds the number of GPUs.
 */
export function localTrainers(
  { job, where }: ParsedJob,
  options: Pick<RunOptions, 'trainers' | 'gpus' | 'resume'>,
  env: NodeJS.ProcessEnv,
): LocalTrainers {
  const { gpus, replicas, engine } = job.spec.trainers;
  if (gpus === 0) {
    const couldSwitch =
      options.gpus === undefined && options.resume === undefined && ['auto', 'tensorflow'].includes(engine);
    const idle = couldSwitch ? availableGpu(env) : null;
    return idle ? { warning: `training on the CPU; add --gpus 1 to use the ${idle.name}` } : {};
  }
  const { length } = assignGpus(options.trainers ?? 1, env, where(['spec', 'trainers', 'gpus']));
  if (options.trainers !== undefined || replicas <= length) return {};
  const warning = `starting ${plural(length, 'trainer')} instead of ${replicas}, one per GPU; the result is the same`;
  return { trainers: length, warning };
}

/**
 * Returns an unused, timestamped output folder for the next run of a recurring job, next to `link`, the job's
 * configured output folder. Throws OutputConflict while another run of the job is active.
 */
export async function nextRunFolder(world: World, link: string, now: number): Promise<string> {
  const runs = (await runsOf(link)).map((run) => path.join(path.dirname(link), run));
  for (const out of [link, ...runs]) {
    const mark = await readJobMarker(resultFiles(out).jobMark);
    if (!mark || !isRunAlive(mark)) continue;
    const remedy = `wait for it, or stop it with \`${world.command} cancel ${typedPath(world, out)}\``;
    throw new ThawError('OutputConflict', `${shownPath(world, out)} is still running (process ${mark.pid}); ${remedy}`);
  }
  let at = now;
  while (existsSync(runName(link, at))) at += 1000;
  return runName(link, at);
}

export async function newestRunFolder(link: string): Promise<string> {
  const newest = (await runsOf(link)).sort().at(-1);
  return newest === undefined ? link : path.join(path.dirname(link), newest);
}
