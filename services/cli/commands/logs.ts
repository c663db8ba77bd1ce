// The command `thaw logs JOB`, which prints what every process of a run has written to its log, merged by time.

import { Command } from 'commander';
import { addClusterOptions, type ClusterOptions } from '../cluster/cluster-options.ts';
import { steeredRun } from '../job-control/find-run.ts';
import { jobArgument } from '../job-control/running-job.ts';
import type { WantedLogs } from '../job-control/steered-run.ts';
import { logPrinter } from '../logs/print-logs.ts';
import type { World } from '../world.ts';

interface LogsOptions extends ClusterOptions, WantedLogs {
  readonly json: boolean;
}

export function logsCommand(world: World): Command {
  const command = new Command('logs')
    .description('show the logs of a run, those of all processes merged by time (UTC)')
    .argument(...jobArgument)
    .option('--follow', 'go on until the run is over', false)
    .option('--trainer <name>', 'of this trainer alone, such as trainer-0')
    .option('--json', 'a line of JSON for each line', false)
    .action(async (job: string, options: LogsOptions) => {
      const run = await steeredRun(world, job, options);
      await run.logs(options, logPrinter(world, options));
    });
  return addClusterOptions(command);
}
