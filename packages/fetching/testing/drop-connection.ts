// Breaks a server's connection in the middle of a file, but only after the bytes sent so far have arrived. Since Node
// 22 `fetch` drops bytes that it has not passed on when a connection breaks, which for a short file may be all of them.

import { readdir, stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const pollMilliseconds = 5;

/** Sends `bytes` and breaks the connection once they are in a file below `folder` whose name ends in `.part`. */
export async function dropConnection(response: ServerResponse, bytes: Uint8Array, folder: string): Promise<void> {
  const wanted = (await partialBytes(folder)) + bytes.length;
  response.write(bytes);
  while (!response.destroyed && (await partialBytes(folder)) < wanted) await delay(pollMilliseconds);
  response.destroy();
}

async function partialBytes(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  const parts = names.filter((name) => name.endsWith('.part'));
  const sizes = await Promise.all(parts.map((name) => stat(path.join(folder, name)).then(({ size }) => size)));
  return sizes.reduce((sum, size) => sum + size, 0);
}
