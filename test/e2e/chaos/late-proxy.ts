// A proxy that passes on what comes some milliseconds later, in its order: latency, which the kernel's own emulator is often
// missing for. It runs as a process, in the network whose connections are led to it. Arguments: a seed, the least and the most
// milliseconds, and the ports that it stands for. Prints the ports that it listens at, in the same order. Ends with its input,
// hence with whoever has started it.

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { seededRandom } from '../../sim/random.ts';
import { loopback, ownAddress } from './network.ts';

const [seed = 0, least = 0, most = 0, ...ports] = process.argv.slice(2).map(Number);
const chance = seededRandom(seed, 'network');

const listening = await Promise.all(ports.map(standFor));
process.stdout.write(`${listening.join(' ')}\n`);
process.stdin.resume().once('end', () => process.exit());

async function standFor(port: number): Promise<number> {
  const server = createServer((from) => {
    const to = connect({ port, host: loopback, localAddress: ownAddress });
    passOn(from, to);
    passOn(to, from);
  });
  server.listen(0, loopback);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

function passOn(from: Socket, to: Socket): void {
  let passed = Promise.resolve();
  const later = (pass: () => void): void => {
    const due = performance.now() + chance.between(least, most);
    passed = passed.then(() => delay(Math.max(0, due - performance.now()))).then(pass);
  };
  from.setNoDelay(true);
  from.on('data', (bytes) => later(() => to.write(bytes)));
  from.on('end', () => later(() => to.end()));
  from.on('error', () => to.destroy());
}
