// The surroundings of a command. main.ts and program/ find them out once for every command: nothing else in the command
// line reads the environment or ends the process.

import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';

export interface World {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  /** How this program was called, for commands that it suggests: `./thaw`. */
  readonly command: string;
  /** Folder of what can be made or fetched again. */
  readonly cacheDirectory: string;
  /** The user's access to s3: sources. */
  readonly s3: S3Environment;
  /** The user's access to hf: sources. */
  readonly hub: HubEnvironment;
  /** The input of commands that read stdin where no file or text is named. */
  readonly stdin: NodeJS.ReadableStream & { readonly isTTY?: boolean };
  /** The stream for a command's result, which a pipe gets. */
  readonly stdout: NodeJS.WriteStream;
  /** The stream for progress, warnings and errors. */
  readonly stderr: NodeJS.WriteStream;
  /** The program and its arguments, to start this command once more. */
  readonly argv: readonly string[];
  /** Tells the process that has started this one, where it waits for that, that a run is under way. */
  readonly underWay: () => void;
  /** Ends the process with this status once the command is through; the first one other than 0 counts. */
  exitWith(status: number): void;
}
