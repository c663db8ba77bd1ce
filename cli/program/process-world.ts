// Builds the `World` that commands use from the real process and its environment.

import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { errorText } from '../error-text.ts';
import { failed } from './exit-status.ts';

export interface ProcessWorld {
  readonly world: World;
  /** The exit status that commands have requested so far. */
  status(): number;
}

/** Exits if the working directory no longer exists. `env` is the process environment, which only main.ts reads. */
export function processWorld(nodeProcess: NodeJS.Process, env: NodeJS.ProcessEnv): ProcessWorld {
  let status = 0;
  const world: World = {
    env,
    cwd: workingFolder(nodeProcess),
    command: env.THAW_COMMAND ?? 'thaw',
    cacheDirectory: cacheDirectory(env),
    s3: s3Environment(env),
    hub: hubEnvironment(env),
    get stdin() {
      return nodeProcess.stdin; // opened lazily, so that commands that do not read stdin never wait for it
    },
    stdout: nodeProcess.stdout,
    stderr: nodeProcess.stderr,
    argv: [...nodeProcess.execArgv, ...nodeProcess.argv.slice(1)],
    notifyStarted() {
      if (nodeProcess.connected) nodeProcess.send?.('underWay', () => nodeProcess.disconnect());
    },
    exitWith(requestedStatus) {
      status ||= requestedStatus;
    },
  };
  return { world, status: () => status };
}

/** Returns the working directory, which may have been deleted since the shell entered it. */
function workingFolder(nodeProcess: NodeJS.Process): string {
  try {
    return nodeProcess.cwd();
  } catch {
    const message = 'the working directory no longer exists; `cd` to an existing one and try again';
    writeText(nodeProcess.stderr, errorText(new ThawError('SourceNotFound', message)));
    nodeProcess.exit(failed);
  }
}
