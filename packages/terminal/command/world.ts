// A command's execution context: environment, folders and streams. main.ts and program/ create it, and no other CLI
// code reads the process environment or exits the process.

import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';

export type Spawn = (
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
) => ChildProcessWithoutNullStreams;

export interface World {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  /** How this program was called, for commands that it suggests: `./thaw`. */
  readonly command: string;
  /** The cache folder, whose contents can be recomputed or downloaded again. */
  readonly cacheDirectory: string;
  /** Settings and credentials for buckets. */
  readonly s3: S3Environment;
  /** Settings and credentials for hf: sources. */
  readonly hub: HubEnvironment;
  /** Read by commands that are given no file or text. */
  readonly stdin: NodeJS.ReadableStream & { readonly isTTY?: boolean };
  /** The stream for a command's main output. */
  readonly stdout: NodeJS.WriteStream;
  /** The stream for progress, warnings and errors. */
  readonly stderr: NodeJS.WriteStream;
  /** The program and its arguments, for restarting this command. */
  readonly argv: readonly string[];
  /** Notifies the parent process, if it is waiting (--detach), that the run has started. */
  readonly notifyStarted: () => void;
  /** Starts the processes of a local run. Default: as children of this process. */
  readonly spawn?: Spawn | undefined;
  /** Sets the status to exit with when the command finishes. The first nonzero status wins. */
  exitWith(status: number): void;
}
