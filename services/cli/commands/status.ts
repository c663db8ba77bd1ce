// The command `thaw status JOB`, which says how far a run is, or how it ended. With --watch it goes on until the run is
// over.

import { Command } from 'commander';
import { addClusterOptions, type ClusterOptions } from '../cluster/cluster-options.ts';
import { steeredRun } from '../job-control/find-run.ts';
import { jobArgument } from '../job-control/running-job.ts';
import type { RunStatus } from '../job-control/steered-run.ts';
import { createStatusWatch } from '../view/status-watch.ts';
import { writeLines, writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

interface StatusOptions extends ClusterOptions {
  readonly watch: boolean;
  readonly json: boolean;
}

export function statusCommand(world: World): Command {
  const command = new Command('status')
    .description('say how far a run is, or how it ended')
    .argument(...jobArgument)
    .option('--watch', 'until the run is over; status 0 only if it succeeds', false)
    .option('--json', 'as JSON; with --watch a line for each change', false)
    .action((job: string, options: StatusOptions) => status(world, job, options));
  return addClusterOptions(command);
}

async function status(world: World, job: string, options: StatusOptions): Promise<void> {
  const run = await steeredRun(world, job, options);
  const write = ({ facts, lines }: RunStatus): void => {
    if (options.json) writeText(world.stdout, `${JSON.stringify(facts, null, options.watch ? 0 : 2)}\n`);
    else writeLines(world.stdout, lines);
  };
  if (!options.watch) return write(await run.status());
  const watch = options.json ? null : createStatusWatch(world.stdout, world.env);
  const last = await run.watch(watch?.update ?? write).finally(() => watch?.end());
  if (last === null) return;
  write(last);
  if (last.facts.state !== 'Succeeded') world.exitWith(1);
}
