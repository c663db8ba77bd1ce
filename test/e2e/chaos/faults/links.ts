// Links of trainers: cut, so that packets vanish without a word, or losing some of them, or the whole network slow. What
// is lost is lost below TCP, between real processes: connections stand, and nobody is told.

import { randomBytes } from 'node:crypto';
import type { SeededRandom } from '../../../sim/random.ts';
import type { Fault } from '../fault.ts';
import { canBreakNetworks, inNetworkOf } from '../network.ts';
import type { RunUnderTest } from '../run-under-test.ts';

/** Milliseconds. */
export const brokenFor = [100, 8000] as const;
/** The least and the most packets that are lost, in percent. */
const lost = [2, 30] as const;
/** Megabits a second, for all links together. */
const slow = [4, 40] as const;
/** What a trainer's link leads to. */
export const ends = ['coordinator', 'broker', 'both'] as const;
type End = (typeof ends)[number];
/** A trainer that reconnects meanwhile finds its new connection broken too, after this long at most. */
const watchMilliseconds = 200;

export const cutLink = ofPackets('a cut link', (set) => `tcp sport @${set} drop; tcp dport @${set} drop`);

export const lossyLink = ofPackets('a lossy link', (set, chance) => {
  const some = `numgen random mod 100 < ${chance.between(...lost)} drop`;
  return `tcp sport @${set} ${some}; tcp dport @${set} ${some}`;
});

export const slowNetwork: Fault = {
  kind: 'a slow network',
  isPossible: canBreakNetworks,
  async strike(run, chance) {
    const [rate, milliseconds] = [chance.between(...slow), chance.between(...brokenFor)];
    const tbf = ['tbf', 'rate', `${rate}mbit`, 'burst', '128kb', 'latency', '400ms'];
    await inNetworkOf(run.pid, 'tc', 'qdisc', 'replace', 'dev', 'lo', 'root', ...tbf);
    const heal = async (): Promise<void> => {
      await run.pause(milliseconds);
      await run.inNetwork('tc', 'qdisc', 'delete', 'dev', 'lo', 'root').catch((thrown: Error) => {
        // Two of these at once end with the first.
        if (!thrown.message.includes('handle of zero')) throw thrown;
      });
    };
    const words = `the network has ${rate} Mbit/s for ${milliseconds} ms`;
    return { words, victims: await run.trainers(), healed: heal() };
  },
};

/** `rules` may name the set of the ports that one trainer's connections come from. */
function ofPackets(kind: string, rules: (set: string, chance: SeededRandom) => string): Fault {
  return {
    kind,
    isPossible: canBreakNetworks,
    async strike(run, chance) {
      const pids = await run.trainers();
      if (pids.length === 0) return null;
      const [victim, milliseconds] = [chance.pick(pids), chance.between(...brokenFor)];
      const to = chance.pick(ends);
      const set = `of_${victim}_${randomBytes(4).toString('hex')}`; // it may be broken in another way already
      const rule = rules(set, chance);
      const chain = `chain output { type filter hook output priority 0; ${rule}; }`;
      await inNetworkOf(run.pid, 'nft', `table ip ${set} { set ${set} { type inet_service; }; ${chain}; }`);
      const healed = breakLinks(run, { victim, to, set, milliseconds });
      return { words: `trainer ${victim} to ${to}: ${rule} for ${milliseconds} ms`, victims: [victim], healed };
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
  /** The trainer's own. */
  readonly port: number;
  readonly peerPort: number;
}

export async function connectionsOf(run: RunUnderTest, victim: number, to: End): Promise<Connection[]> {
  const lines = (await run.inNetwork('ss', '-Htnp', 'state', 'established')).split('\n');
  const coordinator = await run.coordinatorPort();
  return lines.flatMap((line) => {
    const [, , from = '', peer = ''] = line.trim().split(/\s+/);
    const isTo = to === 'both' || (portIn(peer) === coordinator) === (to === 'coordinator');
    return line.includes(`pid=${victim},`) && isTo ? [{ port: portIn(from), peerPort: portIn(peer) }] : [];
  });
}

function portIn(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1));
}
