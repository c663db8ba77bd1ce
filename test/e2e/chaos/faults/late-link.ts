// Adds latency to a trainer's link: its connections are reset, and new ones are redirected through a delaying proxy.
// When the fault ends, the proxied connections break too, and later connections are direct again.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Fault } from '../fault.ts';
import { canBreakNetworks, inNetworkOf, loopback, networkOf } from '../network.ts';
import type { RunUnderTest } from '../run-under-test.ts';
import { brokenFor, connectionsOf, ends } from './links.ts';

/** Milliseconds, each way. */
const latency = [5, 400] as const;
const seedMax = 2 ** 32 - 1;
const program = fileURLToPath(new URL('../late-proxy.ts', import.meta.url));

export const lateLink: Fault = {
  kind: 'a high-latency link',
  isPossible: canBreakNetworks,
  async inject(run, random) {
    const pids = await run.trainers();
    if (pids.length === 0) return null;
    const [victim, to, milliseconds] = [random.pick(pids), random.pick(ends), random.between(...brokenFor)];
    const most = random.between(...latency);
    const delays = [latency[0], most, random.between(0, seedMax)] as const;
    const connections = await connectionsOf(run, victim, to);
    if (connections.length === 0) return null;
    const services = [...new Set(connections.map(({ peerPort }) => peerPort))];
    const proxy = await startProxy(run, services, delays);
    const redirects = services.map(
      (port, i) => `ip saddr ${loopback} tcp dport ${port} redirect to :${proxy.ports[i]};`,
    );
    const old = connections.map(({ port }) => port).join(', ');
    const reset = ['sport', 'dport'].map((side) => `tcp ${side} { ${old} } reject with tcp reset;`);
    // The name is unique, because another latency fault may be active on the same trainer.
    const table = `late_${victim}_${proxy.ports[0]}`;
    await inNetworkOf(
      run.pid,
      'nft',
      `table ip ${table} {
        chain lead { type nat hook output priority -100; ${redirects.join(' ')} }
        chain break { type filter hook output priority 0; ${reset.join(' ')} }
      }`,
    ).catch(async (error: unknown) => {
      await proxy.end();
      throw error;
    });
    const heal = async (): Promise<void> => {
      await run.pause(milliseconds);
      await run.inNetwork('nft', `delete table ip ${table}`);
      await proxy.end();
    };
    const description = `trainer ${victim} to ${to}: reset, then delayed up to ${most} ms for ${milliseconds} ms`;
    return { description, victims: pids, healed: heal() };
  },
};

interface Proxy {
  /** The listening ports, in the order of the services. */
  readonly ports: readonly number[];
  end(): Promise<void>;
}

async function startProxy(
  run: RunUnderTest,
  services: readonly number[],
  [least, most, seed]: readonly [number, number, number],
): Promise<Proxy> {
  const [nsenter = '', ...where] = networkOf(run.pid);
  const args = [process.execPath, '--import', 'tsx', program, seed, least, most, ...services].map(String);
  const child = spawn(nsenter, [...where, ...args], { stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const [line] = await Promise.race([once(child.stdout, 'data'), exited.then(() => [''])]);
  const ports = String(line).split(' ').map(Number);
  if (ports.length !== services.length) throw new Error('the latency proxy exited before listening');
  return {
    ports,
    async end() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}
