// The CLI's entry point. It reads the environment, registers the commands and prints their errors. Exit statuses: 0
// success, 1 failure, 2 usage error, 130 interrupted by the user.

import { protectCacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { allCommands } from './program/all-commands.ts';
import { failed } from './program/exit-status.ts';
import { processWorld } from './program/process-world.ts';
import { watchRedirection } from './program/redirected-output.ts';
import { runCommandLine } from './program/run-command-line.ts';
import { watchProcess } from './program/watch-process.ts';

const { world, status } = processWorld(process, process.env);
protectCacheDirectory(process.env);
configureNetwork(networkEnvironment(process.env));
watchProcess(process, world);
const program = allCommands(world);
const markRedirection = watchRedirection(process.stdout.fd, process.argv);

process.exitCode = failed; // until the command has finished
runCommandLine(world, program, process.argv)
  .then(markRedirection)
  .finally(() => {
    // Give piped output time to flush, but do not let a library's open handle keep the process alive.
    process.exitCode = status();
    setTimeout(() => process.exit(), 1000).unref();
  });
