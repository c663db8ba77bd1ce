// The floor of NATS: the CPU time that any Node.js program needs to move bytes through a nats-server. One process
// publishes a constant message, and another counts the bytes, all over loopback. With TLS, only the sender's connection
// is encrypted.

import { fork, spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { certificateFiles } from '@thaw/common/certificates/read-certificates.ts';
import { payloadBytesMax } from '@thaw/common/wire/frames/frame.ts';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { natsServerFile } from '../../test/support/nats-server.ts';
import { inFolder } from '../harness/benchmark.ts';
import { answer } from './allreduce.ts';
import type { FloorClientOptions } from './floor-client.ts';

/** CPU seconds per gigabyte. */
export interface FloorCost {
  readonly sender: number;
  readonly server: number;
  readonly receiver: number;
}

/** Go runtime settings with the lowest CPU time: one thread, and garbage collection only at a fixed heap size. */
const serverSettings = { GOMAXPROCS: '1', GOGC: 'off', GOMEMLIMIT: '64MiB' };
const warmUpMessages = 200;
const measuredMessages = 3000;

/** `program` is the compiled floor-client.ts. */
export function measureFloor(program: string, certificateFolder: string | null): Promise<FloorCost> {
  return inFolder(async (folder) => {
    const file = path.join(folder, 'floor.conf');
    await writeFile(file, JSON.stringify(serverConfig(certificateFolder)));
    const server = spawn(natsServerFile() ?? 'nats-server', ['-c', file], {
      env: serverSettings,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    try {
      return await measureClients(program, server.pid as number, await portIn(server.stderr), certificateFolder);
    } finally {
      // The clients exit when their connections close.
      server.kill('SIGKILL');
    }
  });
}

async function measureClients(
  program: string,
  server: number,
  port: number,
  folder: string | null,
): Promise<FloorCost> {
  const start = (role: FloorClientOptions['role'], certificateFolder: string | null) => {
    const options: FloorClientOptions = { role, port, certificateFolder, messageBytes: payloadBytesMax };
    return fork(program, [JSON.stringify(options)], { execArgv: [] });
  };
  const [sender, receiver] = [start('sender', folder), start('receiver', null)];
  await Promise.all([sender, receiver].map(answer));
  const publish = async (messages: number): Promise<number[]> => {
    sender.send(messages);
    await answer(sender);
    return [sender.pid, server, receiver.pid].map((pid) => cpuSeconds([pid as number]));
  };
  const before = await publish(warmUpMessages);
  const after = await publish(measuredMessages);
  const gigabytes = (measuredMessages * payloadBytesMax) / 1e9;
  const cost = (index: number): number => ((after[index] as number) - (before[index] as number)) / gigabytes;
  return { sender: cost(0), server: cost(1), receiver: cost(2) };
}

function serverConfig(certificateFolder: string | null): object {
  const listen = { host: '127.0.0.1', port: -1 };
  if (certificateFolder === null) return listen;
  const { cert, key } = certificateFiles(certificateFolder, 'broker');
  // A client that has not started a handshake after this delay gets a plaintext connection.
  return { ...listen, allow_non_tls: true, tls: { cert_file: cert, key_file: key, handshake_first: '500ms' } };
}

async function portIn(log: Readable): Promise<number> {
  for await (const line of createInterface({ input: log })) {
    const [, port] = /client connections on .*:(\d+)$/.exec(line) ?? [];
    if (port) return Number(port);
  }
  throw new Error("the floor's nats-server did not start");
}
