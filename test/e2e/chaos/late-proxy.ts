// A TCP proxy that adds latency and preserves order, because many kernels lack netem. It runs as a process in the
// network namespace whose connections are redirected to it. Arguments: a seed, the minimum and maximum delay in
// milliseconds, and the target ports. It prints its listening ports in the same order, and exits when stdin closes,
// that is, with its parent.

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { seededRandom } from '../../sim/random.ts';
import { loopback, ownAddress } from './network.ts';

const [seed = 0, least = 0, most = 0, ...ports] = process.argv.slice(2).map(Number);
const random = seededRandom(seed, 'network');

const listening = await Promise.all(ports.map(proxyPort));
process.stdout.write(`${listening.join(' ')}\n`);
process.stdin.resume().once('end', () => process.exit());

async function proxyPort(port: number): Promise<number> {
  const server = createServer((from) => {
    const to = connect({ port, host: loopback, localAddress: ownAddress });
    forward(from, to);
    forward(to, from);
  });
  server.listen(0, loopback);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

function forward(from: Socket, to: Socket): void {
  let passed = Promise.resolve();
  const later = (pass: () => void): void => {
    const due = performance.now() + random.between(least, most);
    passed = passed.then(() => delay(Math.max(0, due - performance.now()))).then(pass);
  };
  from.setNoDelay(true);
  from.on('data', (bytes) => later(() => to.write(bytes)));
  from.on('end', () => later(() => to.end()));
  from.on('error', () => to.destroy());
}
