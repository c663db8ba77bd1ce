// The command `thaw status JOB`, which shows a run's progress or outcome. With --watch it updates until the run ends.

import type { World } from '@thaw/terminal/command/world.ts';
import { writeLines, writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { addClusterOptions, type ClusterOptions } from '../cluster/cluster-options.ts';
import { openRunHandle } from '../job-control/find-run.ts';
import type { RunStatus } from '../job-control/run-handle.ts';
import { jobArgument } from '../job-control/running-job.ts';
import { createStatusWatch } from '../view/status-watch.ts';

interface StatusOptions extends ClusterOptions {
  readonly watch: boolean;
  readonly json: boolean;
}

export function statusCommand(world: World): Command {
  const command = new Command('status')
    .description("show a run's progress or outcome")
    .argument(...jobArgument)
    .option('--watch', 'update until the run ends; exit with 0 only if it succeeds', false)
    .option('--json', 'print JSON; with --watch, one line per change', false)
    .action((job: string, options: StatusOptions) => status(world, job, options));
  return addClusterOptions(command);
}

async function status(world: World, job: string, options: StatusOptions): Promise<void> {
  const run = await openRunHandle(world, job, options);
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
