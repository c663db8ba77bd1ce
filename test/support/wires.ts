// Loopback TCP proxies that simulate a bad network with seeded disconnects and latency.

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { pieceBytes } from '@thaw/common/wire/blob-pieces.ts';

/** Forwards connections to `address`, and cuts each after it has returned one to four blob chunks. */
export function cuttingWire(context: TestContext, address: string, seed: number): Promise<string> {
  const stream = keyedStream(seed, 'order', 'cuts');
  return wire(context, address, (near, far, cut) => {
    let left = pieceBytes + stream.below(3 * pieceBytes);
    far.on('data', (data) => {
      left -= data.length;
      if (left < 0) return cut();
      if (!near.write(data)) {
        far.pause();
        near.once('drain', () => far.resume());
      }
    });
    near.on('data', (data) => far.write(data));
  });
}

export interface LateWire {
  readonly roundTripMilliseconds: number;
  readonly seed: number;
  /** Called with the number of bytes in flight in one direction. */
  readonly underWay?: (bytes: number) => void;
}

/** Delivers in order, with half of the round-trip time (±10%) in each direction. */
export function delayingWire(context: TestContext, address: string, options: LateWire): Promise<string> {
  const { roundTripMilliseconds, seed, underWay } = options;
  const stream = keyedStream(seed, 'order', 'delays');
  const delay = (): number => (roundTripMilliseconds / 2) * (0.9 + stream.below(200) / 1000);
  const late = (from: Socket, to: Socket): void => {
    const waiting: Buffer[] = [];
    let bytes = 0;
    let newest = 0;
    const deliver = (): void => {
      const data = waiting.shift() as Buffer;
      bytes -= data.length;
      to.write(data);
    };
    from.on('data', (data) => {
      waiting.push(data);
      bytes += data.length;
      underWay?.(bytes);
      newest = Math.max(newest, performance.now() + delay());
      setTimeout(deliver, newest - performance.now());
    });
  };
  return wire(context, address, (near, far) => {
    late(near, far);
    late(far, near);
  });
}

type Pass = (near: Socket, far: Socket, cut: () => void) => void;

async function wire(context: TestContext, address: string, pass: Pass): Promise<string> {
  const port = Number(address.split(':')[1]);
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    const cut = (): void => {
      near.destroy();
      far.destroy();
    };
    for (const socket of [near, far]) socket.setNoDelay(true).on('error', cut).on('close', cut);
    pass(near, far, cut);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
