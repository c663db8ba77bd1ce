// A `World` for command tests, with captured output, the given folders and an empty environment.

import { PassThrough, Readable } from 'node:stream';
import type { World } from '@thaw/terminal/command/world.ts';

export interface CapturedWorld extends World {
  /** Everything written to stdout so far. */
  stdoutText(): string;
  /** Everything written to stderr so far. */
  stderrText(): string;
  /** The status that the process would end with. */
  status(): number;
}

export interface WorldOptions {
  readonly cwd: string;
  readonly cacheDirectory: string;
  readonly stdin?: string;
}

export function capturedWorld({ stdin = '', ...folders }: WorldOptions): CapturedWorld {
  let text = '';
  let errorOutput = '';
  let status = 0;
  return {
    ...folders,
    env: {},
    s3: {},
    hub: {},
    command: 'thaw',
    argv: [],
    notifyStarted: () => undefined,
    stdin: Readable.from([stdin]),
    stdout: sink((chunk) => {
      text += chunk;
    }),
    stderr: sink((chunk) => {
      errorOutput += chunk;
    }),
    exitWith(wanted) {
      status ||= wanted;
    },
    stdoutText: () => text,
    stderrText: () => errorOutput,
    status: () => status,
  };
}

function sink(take: (chunk: string) => void): NodeJS.WriteStream {
  const stream = new PassThrough();
  stream.on('data', (chunk) => take(String(chunk)));
  return stream as unknown as NodeJS.WriteStream;
}
