// The command line. It reads the environment, registers the commands, prints the errors that they throw, and ends with
// their status: 0 done, 1 failed, 2 not understood, 130 stopped by the user.

import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { heedNetwork } from '@thaw/common/network/outside-fetch.ts';
import { allCommands } from './program/all-commands.ts';
import { failed } from './program/exit-status.ts';
import { processWorld } from './program/process-world.ts';
import { runCommandLine } from './program/run-command-line.ts';
import { watchProcess } from './program/watch-process.ts';

const { world, status } = processWorld(process, process.env);
heedNetwork(networkEnvironment(process.env));
watchProcess(process, world);
const program = allCommands(world);

process.exitCode = failed; // until it is known better
runCommandLine(world, program, process.argv).finally(() => {
  // Output to a pipe may still be on its way, but an open handle of a library must not keep the command running.
  process.exitCode = status();
  setTimeout(() => process.exit(), 1000).unref();
});
