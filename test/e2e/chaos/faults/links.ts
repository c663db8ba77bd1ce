// Network faults: a trainer's link silently drops all or some packets, or the whole network is throttled. Packets
// between real processes are dropped below TCP, so connections stay open and neither side is notified.

import { randomBytes } from 'node:crypto';
import type { SeededRandom } from '../../../sim/random.ts';
import type { Fault } from '../fault.ts';
import { canBreakNetworks, inNetworkOf } from '../network.ts';
import type { RunUnderTest } from '../run-under-test.ts';

/** Milliseconds. */
export const brokenFor = [100, 8000] as const;
/** The range of packet loss, in percent. */
const lost = [2, 30] as const;
/** The bandwidth shared by all links, in Mbit/s. */
const slow = [4, 40] as const;
/** The possible peers of a trainer's link. */
export const ends = ['coordinator', 'broker', 'both'] as const;
type End = (typeof ends)[number] | 'one server';
/** If a trainer reconnects during the fault, its new connection is broken within this time. */
const watchMilliseconds = 200;

const dropAll = (set: string): string => `tcp sport @${set} drop; tcp dport @${set} drop`;
export const cutLink = packetFault('a cut link', dropAll);
export const cutRoute = packetFault("a cut route to a trainer's nats-server", dropAll, ['one server']);

export const lossyLink = packetFault('a lossy link', (set, random) => {
  const some = `numgen random mod 100 < ${random.between(...lost)} drop`;
  return `tcp sport @${set} ${some}; tcp dport @${set} ${some}`;
});

export const slowNetwork: Fault = {
  kind: 'a slow network',
  isPossible: canBreakNetworks,
  async inject(run, random) {
    const [rate, milliseconds] = [random.between(...slow), random.between(...brokenFor)];
    const tbf = ['tbf', 'rate', `${rate}mbit`, 'burst', '128kb', 'latency', '400ms'];
    await inNetworkOf(run.pid, 'tc', 'qdisc', 'replace', 'dev', 'lo', 'root', ...tbf);
    const heal = async (): Promise<void> => {
      await run.pause(milliseconds);
      await run.inNetwork('tc', 'qdisc', 'delete', 'dev', 'lo', 'root').catch((thrown: Error) => {
        // If two of these faults overlap, the first to end removes the limit for both.
        if (!thrown.message.includes('handle of zero')) throw thrown;
      });
    };
    const description = `the network is limited to ${rate} Mbit/s for ${milliseconds} ms`;
    return { description, victims: await run.trainers(), healed: heal() };
  },
};

/** `rules` receives the name of the nftables set that contains one trainer's source ports. */
function packetFault(
  kind: string,
  rules: (set: string, random: SeededRandom) => string,
  peers: readonly End[] = ends,
): Fault {
  return {
    kind,
    isPossible: canBreakNetworks,
    async inject(run, random) {
      const pids = await run.trainers();
      if (pids.length === 0) return null;
      const [victim, milliseconds] = [random.pick(pids), random.between(...brokenFor)];
      const to = random.pick(peers);
      const set = `of_${victim}_${randomBytes(4).toString('hex')}`; // another fault may be active on this trainer
      const rule = rules(set, random);
      const chain = `chain output { type filter hook output priority 0; ${rule}; }`;
      await inNetworkOf(run.pid, 'nft', `table ip ${set} { set ${set} { type inet_service; }; ${chain}; }`);
      const healed = breakLinks(run, { victim, to, set, milliseconds });
      return { description: `trainer ${victim} to ${to}: ${rule} for ${milliseconds} ms`, victims: [victim], healed };
    },
  };
}

interface Broken {
  readonly victim: number;
  readonly to: End;
  readonly set: string;
  readonly milliseconds: number;
}

async function breakLinks(run: RunUnderTest, { victim, to, set, milliseconds }: Broken): Promise<void> {
  const until = performance.now() + milliseconds;
  const known = new Set<number>();
  while (performance.now() < until && !run.isOver) {
    for (const { port } of await connectionsOf(run, victim, to)) {
      if (known.has(port)) continue;
      known.add(port);
      await run.inNetwork('nft', `add element ip ${set} ${set} { ${port} }`);
    }
    await run.pause(Math.min(watchMilliseconds, until - performance.now()));
  }
  await run.inNetwork('nft', `delete table ip ${set}`);
}

interface Connection {
  /** The trainer's local port. */
  readonly port: number;
  readonly peerPort: number;
}

export async function connectionsOf(run: RunUnderTest, victim: number, to: End): Promise<Connection[]> {
  const lines = (await run.inNetwork('ss', '-Htnp', 'state', 'established')).split('\n');
  const coordinator = await run.coordinatorPort();
  const [server] = await run.processes("trainer's nats-server");
  const serverPort = portIn(
    lines
      .find((line) => line.includes(`pid=${server},`))
      ?.trim()
      .split(/\s+/)[2] ?? '',
  );
  return lines.flatMap((line) => {
    const [, , from = '', peer = ''] = line.trim().split(/\s+/);
    const isTo =
      to === 'one server'
        ? portIn(peer) === serverPort
        : to === 'both' || (portIn(peer) === coordinator) === (to === 'coordinator');
    return line.includes(`pid=${victim},`) && isTo ? [{ port: portIn(from), peerPort: portIn(peer) }] : [];
  });
}

function portIn(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1));
}
