// The commands `thaw scale`, `suspend`, `resume` and `cancel`, which wait until the request has taken effect. A stopped
// run has no coordinator, so it is resumed with `thaw run --resume` instead.

import { plural } from '@thaw/common/text/number-text.ts';
import { positiveInteger } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { addClusterOptions, type ClusterOptions, type OptionScopes } from '../cluster/cluster-options.ts';
import { openRunHandle } from '../job-control/find-run.ts';
import { defaultCancelReason, type ResumePoint, type RunHandle, type ScaleOutcome } from '../job-control/run-handle.ts';
import { jobArgument } from '../job-control/running-job.ts';

interface ControlOptions extends ClusterOptions {
  readonly json: boolean;
  readonly reason: string;
}

function controlCommand(name: string, description: string, scopes?: OptionScopes): Command {
  const command = new Command(name).description(description).argument(...jobArgument);
  return addClusterOptions(command.option('--json', 'print JSON', false), scopes);
}

export function scaleCommand(world: World): Command {
  return controlCommand('scale', 'change the number of trainers during a run')
    .argument('<n>', 'number of trainers; does not affect the trained model', positiveInteger)
    .action(async (job: string, to: number, options: ControlOptions) => {
      const run = await openRunHandle(world, job, options);
      const scaled = await run.scale(to);
      printConfirmation(world, run, options, { facts: { from: scaled.from, to }, text: scaledText(scaled, to) });
    });
}

function scaledText({ from, isSuspended, most = Number.POSITIVE_INFINITY }: ScaleOutcome, to: number): string {
  if (isSuspended) return `will resume with ${plural(to, 'trainer')}`;
  // The count is still accepted, because the operator forwards the requested replicas regardless of the available work.
  if (to > most) return `has ${plural(from, 'trainer')}; at most ${most} can be used now`;
  return from === to ? `already has ${plural(from, 'trainer')}` : `scaling from ${plural(from, 'trainer')} to ${to}`;
}

export function suspendCommand(world: World): Command {
  const about = 'save a checkpoint and release the trainers until resumed';
  return controlCommand('suspend', about, { localOnly: ['reason'] })
    .option('--reason <text>', 'reason to record in the log and events', 'requested by the user')
    .action(async (job: string, options: ControlOptions) => {
      const run = await openRunHandle(world, job, options);
      const facts = await run.suspend(options.reason);
      const next = `continue with \`${world.command} resume ${run.typed}\``;
      if (facts) printConfirmation(world, run, options, { facts, text: `suspended${afterStep(facts)}; ${next}` });
    });
}

export function resumeCommand(world: World): Command {
  const about = 'resume a suspended run (if stopped: thaw run --resume)';
  return controlCommand('resume', about).action(async (job: string, options: ControlOptions) => {
    const run = await openRunHandle(world, job, options);
    const facts = await run.resume();
    const trainers = facts?.trainersWanted === undefined ? '' : ` with ${plural(facts.trainersWanted, 'trainer')}`;
    if (facts) printConfirmation(world, run, options, { facts, text: `resumed${afterStep(facts)}${trainers}` });
  });
}

function afterStep({ step }: ResumePoint): string {
  return step === undefined ? '' : ` after step ${step}`;
}

/** A second cancel while the run is stopping ends it immediately, without saving a checkpoint. */
export function cancelCommand(world: World): Command {
  return controlCommand('cancel', 'save a checkpoint and stop a run')
    .option('--reason <text>', 'reason to record in the log and events', defaultCancelReason)
    .action(async (job: string, options: ControlOptions) => {
      const run = await openRunHandle(world, job, options);
      const ended = await run.cancel(options.reason);
      if (ended === null) return;
      const { facts, next } = ended;
      const isCancelled = facts.state === 'Cancelled';
      if (!isCancelled) world.exitWith(1);
      if (isCancelled || options.json)
        return printConfirmation(world, run, options, { facts, text: `cancelled; ${next}` });
      // The run may have just finished training and written its model, or failed on its own.
      const how = facts.state.toLowerCase();
      writeText(world.stderr, `${run.name}: not cancelled, because it ended first: ${how}\n`);
    });
}

interface Confirmation {
  /** The fields that --json prints instead of `text`. */
  readonly facts: object;
  readonly text: string;
}

function printConfirmation(
  { stdout }: World,
  { out, name }: RunHandle,
  { json }: ControlOptions,
  { facts, text }: Confirmation,
): void {
  writeText(
    stdout,
    json ? `${JSON.stringify({ ...(out !== null && { out }), name, ...facts }, null, 2)}\n` : `${name}: ${text}\n`,
  );
}
