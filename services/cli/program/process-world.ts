// Makes the world of commands from the process that they run in and its environment.

import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { errorText } from '../error-text.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { failed } from './exit-status.ts';

export interface ProcessWorld {
  readonly world: World;
  /** The status that commands have asked for so far. */
  status(): number;
}

/** Ends the process where its working folder is gone. `env`: the process environment, read by main.ts only. */
export function processWorld(own: NodeJS.Process, env: NodeJS.ProcessEnv): ProcessWorld {
  let status = 0;
  const world: World = {
    env,
    cwd: workingFolder(own),
    command: env.THAW_COMMAND ?? 'thaw',
    cacheDirectory: cacheDirectory(env),
    s3: s3Environment(env),
    hub: hubEnvironment(env),
    get stdin() {
      return own.stdin; // opened only by commands that read it: others must not wait for it
    },
    stdout: own.stdout,
    stderr: own.stderr,
    argv: [...own.execArgv, ...own.argv.slice(1)],
    underWay() {
      if (own.connected) own.send?.('underWay', () => own.disconnect());
    },
    exitWith(wanted) {
      status ||= wanted;
    },
  };
  return { world, status: () => status };
}

/** The folder in which the command was started. It may have been removed since the shell went there. */
function workingFolder(own: NodeJS.Process): string {
  try {
    return own.cwd();
  } catch {
    const message = 'the working folder is no longer there; expected one that is: `cd` to it and try again';
    writeText(own.stderr, errorText(new ThawError('SourceNotFound', message)));
    own.exit(failed);
  }
}
