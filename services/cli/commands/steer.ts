// The commands `thaw scale`, `suspend`, `resume` and `cancel`, which wait until what they ask for is so. (A run that
// was stopped has no coordinator any more: `thaw run --resume` takes it up.)

import { plural } from '@thaw/common/text/number-text.ts';
import { Command } from 'commander';
import { wholeNumber } from '../arguments/options.ts';
import { addClusterOptions, type ClusterOptions, type OwnOptions } from '../cluster/cluster-options.ts';
import { steeredRun } from '../job-control/find-run.ts';
import { jobArgument } from '../job-control/running-job.ts';
import { type Scaled, type SteeredRun, type Stored, usualReason } from '../job-control/steered-run.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

interface SteerOptions extends ClusterOptions {
  readonly json: boolean;
  readonly reason: string;
}

function steering(name: string, description: string, own?: OwnOptions): Command {
  const command = new Command(name).description(description).argument(...jobArgument);
  return addClusterOptions(command.option('--json', 'as JSON', false), own);
}

export function scaleCommand(world: World): Command {
  return steering('scale', 'give a run under way another number of trainers; its result does not depend on it')
    .argument('<n>', 'trainers', wholeNumber)
    .action(async (job: string, to: number, options: SteerOptions) => {
      const run = await steeredRun(world, job, options);
      const scaled = await run.scale(to);
      say(world, run, options, { facts: { from: scaled.from, to }, text: scaledText(scaled, to) });
    });
}

function scaledText({ from, isSuspended, most = Number.POSITIVE_INFINITY }: Scaled, to: number): string {
  if (isSuspended) return `goes on with ${plural(to, 'trainer')} when it is resumed`;
  // The number is accepted all the same: an operator passes on what its object asks for, whatever there is to do.
  if (to > most) return `has ${plural(from, 'trainer')}; there is work for ${most} now`;
  return from === to ? `it has ${plural(from, 'trainer')} already` : `from ${plural(from, 'trainer')} to ${to}`;
}

export function suspendCommand(world: World): Command {
  const about = 'let the trainers of a run go until thaw resume; what was trained is stored first';
  return steering('suspend', about, { onlyHere: ['reason'] })
    .option('--reason <text>', 'for the log and the events', 'its user asked for it')
    .action(async (job: string, options: SteerOptions) => {
      const run = await steeredRun(world, job, options);
      const facts = await run.suspend(options.reason);
      const next = `\`${world.command} resume ${run.typed}\` goes on`;
      if (facts) say(world, run, options, { facts, text: `suspended${afterStep(facts)}; ${next}` });
    });
}

export function resumeCommand(world: World): Command {
  const about = 'go on with a run that was suspended; one that was stopped: thaw run --resume';
  return steering('resume', about).action(async (job: string, options: SteerOptions) => {
    const run = await steeredRun(world, job, options);
    const facts = await run.resume();
    const trainers = facts?.trainersWanted === undefined ? '' : ` with ${plural(facts.trainersWanted, 'trainer')}`;
    if (facts) say(world, run, options, { facts, text: `goes on${afterStep(facts)}${trainers}` });
  });
}

function afterStep({ step }: Stored): string {
  return step === undefined ? '' : ` after step ${step}`;
}

/** Called a second time while the run is ending, the command ends it without storing anything more. */
export function cancelCommand(world: World): Command {
  return steering('cancel', 'end a run under way; what was trained is stored first')
    .option('--reason <text>', 'for the log and the events', usualReason)
    .action(async (job: string, options: SteerOptions) => {
      const run = await steeredRun(world, job, options);
      const ended = await run.cancel(options.reason);
      if (ended === null) return;
      const { facts, next } = ended;
      const isCancelled = facts.state === 'Cancelled';
      if (!isCancelled) world.exitWith(1);
      if (isCancelled || options.json) return say(world, run, options, { facts, text: `cancelled; ${next}` });
      // Training may just have been over: then its result was being written, or it had failed by itself.
      const how = facts.state.toLowerCase();
      writeText(world.stderr, `${run.name}: not cancelled, because it ended first: ${how}\n`);
    });
}

interface Said {
  readonly facts: object;
  readonly text: string;
}

function say({ stdout }: World, { out, name }: SteeredRun, { json }: SteerOptions, { facts, text }: Said): void {
  writeText(
    stdout,
    json ? `${JSON.stringify({ ...(out !== null && { out }), name, ...facts }, null, 2)}\n` : `${name}: ${text}\n`,
  );
}
