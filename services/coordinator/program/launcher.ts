// Communicates with the launcher process, which reads JSON lines from the coordinator's stdout and replies on its
// stdin.

import { createInterface } from 'node:readline';
import type { NatsUrls } from '../run-job.ts';

export function notifyLauncher({ stdout }: Pick<NodeJS.Process, 'stdout'>, line: object): void {
  stdout.write(`${JSON.stringify(line)}\n`);
}

export interface Launcher {
  /** Addresses of the broker, from the first line of stdin. */
  readonly natsUrls: Promise<NatsUrls>;
  /** Resolves when stdin is closed, because the process that started this one is gone. */
  readonly gone: Promise<void>;
}

export function readLauncher(input: NodeJS.ReadableStream): Launcher {
  const lines = createInterface({ input });
  return {
    natsUrls: new Promise((resolve) => {
      lines.once('line', (line) => resolve((JSON.parse(line) as { natsUrls: NatsUrls }).natsUrls));
    }),
    gone: new Promise((resolve) => lines.once('close', () => resolve())),
  };
}
