// A `World` for command tests, with captured output, the given folders and an empty environment.

import { PassThrough, Readable } from 'node:stream';
import type { World } from '../world.ts';

export interface CapturedWorld extends World {
  /** Everything written to stdout so far. */
  written(): string;
  /** Everything written to stderr so far. */
  complaints(): string;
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
  let complaints = '';
  let status = 0;
  return {
    ...folders,
    env: {},
    s3: {},
    hub: {},
    command: 'thaw',
    argv: [],
    underWay: () => undefined,
    stdin: Readable.from([stdin]),
    stdout: sink((chunk) => {
      text += chunk;
    }),
    stderr: sink((chunk) => {
      complaints += chunk;
    }),
    exitWith(wanted) {
      status ||= wanted;
    },
    written: () => text,
    complaints: () => complaints,
    status: () => status,
  };
}

function sink(take: (chunk: string) => void): NodeJS.WriteStream {
  const stream = new PassThrough();
  stream.on('data', (chunk) => take(String(chunk)));
  return stream as unknown as NodeJS.WriteStream;
}
