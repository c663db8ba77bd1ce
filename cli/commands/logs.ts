// The command `thaw logs JOB`, which prints the logs of all processes of a run, merged by timestamp.

import type { World } from '@thaw/terminal/command/world.ts';
import { Command } from 'commander';
import { addClusterOptions, type ClusterOptions } from '../cluster/cluster-options.ts';
import { openRunHandle } from '../job-control/find-run.ts';
import type { LogSelection } from '../job-control/run-handle.ts';
import { jobArgument } from '../job-control/running-job.ts';
import { logPrinter } from '../logs/print-logs.ts';

interface LogsOptions extends ClusterOptions, LogSelection {
  readonly json: boolean;
}

export function logsCommand(world: World): Command {
  const command = new Command('logs')
    .description("show a run's logs, merged by time (UTC)")
    .argument(...jobArgument)
    .option('--follow', 'stream new lines until the run ends', false)
    .option('--trainer <name>', 'show only this trainer, such as trainer-0')
    .option('--json', 'print one JSON object per log line', false)
    .action(async (job: string, options: LogsOptions) => {
      const run = await openRunHandle(world, job, options);
      await run.logs(options, logPrinter(world, options));
    });
  return addClusterOptions(command);
}
