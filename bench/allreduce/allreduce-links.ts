// The all-reduce between simulated hosts, versus PyTorch's Gloo. The links are slow on purpose, so that they are the
// limit and not this machine's cores. With `--megabits 0` they are unlimited, which compares the CPU time per byte of
// the possible NATS topologies instead. It measures neither latency nor TLS.

import { fork, spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { natsServerFile } from '../../test/support/nats-server.ts';
import { torchPython } from '../../test/support/torch.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { compileProgram } from '../harness/compile-program.ts';
import { requirePython } from '../harness/peer.ts';
import { spreadOf } from '../harness/statistics.ts';
import { answer, slowest, tell } from './allreduce.ts';
import type { MemberOptions } from './allreduce-member.ts';
import { runGloo } from './gloo.ts';
import { type Host, withHosts } from './hosts.ts';

interface Case {
  readonly hosts: number;
  readonly trainersPerHost: number;
  /** `mesh` is Thaw's topology and `broker` its fallback. `cluster` joins one server per host into a NATS cluster. */
  readonly topology: 'mesh' | 'broker' | 'cluster';
  readonly bits: 16 | 32;
}

export interface LinkResult extends Case {
  /** Median duration of a round on the slowest member. */
  readonly seconds: number;
  /** The same for Gloo with one process per host; absent on unlimited links. */
  readonly glooSeconds?: number;
  /** Bytes on the busiest link in its busier direction, relative to the payload of a float32 ring of the hosts. */
  readonly bytesToRing: number;
  /** CPU time of all trainers and servers, per trainer and gigabyte of gradient. */
  readonly cpuSecondsPerGigabyte: number;
}

interface Measuring {
  readonly program: string;
  readonly megabytes: number;
  readonly rounds: number;
}

export async function benchAllreduceLinks(options: BenchmarkOptions, print: Print): Promise<LinkResult[]> {
  const { megabits = 0, megabytes: [megabytes = 8] = [], networks } = options;
  const { members = megabits ? [2, 4, 8, 16] : [2, 4, 8], passes: rounds = megabits ? 5 : 60 } = options;
  const python = await requirePython(torchPython());
  const program = await compileProgram(new URL('./allreduce-member.ts', import.meta.url));
  const results: LinkResult[] = [];
  for (const count of members) {
    const gloo = (hosts: readonly Host[]) =>
      runGloo(python, { members: [count], megabytes: [megabytes], seconds: 0, hosts, rounds });
    const [peer] = megabits ? await withHosts(count, megabits, gloo) : [];
    for (const one of casesOf(count, megabits).filter(({ topology }) => networks?.includes(topology) ?? true)) {
      const measured = await withHosts(count + 1, megabits, (hosts) =>
        measure(one, hosts, { program, megabytes, rounds }),
      );
      results.push({ ...one, ...measured, ...(peer && { glooSeconds: spreadOf(peer.milliseconds).median / 1000 }) });
      print(
        Object.entries(results.at(-1) ?? {})
          .map(([name, value]) => `${name} ${value.toPrecision ? Number(value.toPrecision(3)) : value}`)
          .join(', '),
      );
    }
  }
  return results;
}

function casesOf(hosts: number, megabits: number): Case[] {
  const mesh: Case = { hosts, trainersPerHost: 1, topology: 'mesh', bits: 32 };
  const broker: Case = { ...mesh, topology: 'broker' };
  if (megabits === 0) return [broker, mesh, { ...mesh, topology: 'cluster' }];
  return [mesh, { ...mesh, bits: 16 }, ...(hosts === 4 ? [{ ...mesh, trainersPerHost: 4 }, broker] : [])];
}

/** The job's broker has the first host to itself. */
async function measure(one: Case, all: readonly Host[], { program, megabytes, rounds }: Measuring) {
  const { topology, trainersPerHost, bits } = one;
  const [brokerHost, ...hosts] = all as [Host, Host, ...Host[]];
  if (topology === 'cluster') await startCluster(hosts);
  else startServer(brokerHost);
  const placed = hosts.flatMap((host) => Array.from({ length: trainersPerHost }, () => host));
  const team = placed.map(({ address, through: [execPath, ...through] }, rank) => {
    const options: MemberOptions = {
      natsUrl: `nats://${topology === 'cluster' ? address : brokerHost.address}:4222`,
      uid: 'links',
      rank,
      members: placed.length,
      isMemoryShared: false,
      bits,
      nodes: topology === 'mesh' ? placed.map(({ namespace }) => namespace) : [],
    };
    return fork(program, [JSON.stringify(options)], { execPath, execArgv: [...through, process.execPath] });
  });
  await Promise.all(team.map(answer));
  await tell(team, { kind: 'open', generation: 1, elements: (megabytes * 1e6) / 4 });
  const warmUps = Math.ceil(rounds / 5);
  await tell(team, { kind: 'rounds', firstStep: 1, rounds: warmUps });
  const counters = () => ({
    bytes: all.flatMap((host) => host.bytes()),
    cpu: cpuSeconds(all.flatMap((host) => host.pids())),
  });
  const before = counters();
  const milliseconds = slowest(await tell(team, { kind: 'rounds', firstStep: warmUps + 1, rounds }));
  const after = counters();
  const digests = new Set((await tell(team, { kind: 'digest' })).map(({ digest }) => digest));
  if (digests.size !== 1) throw new Error(`members hold different sums: ${[...digests]}`);
  const busiest = Math.max(...after.bytes.map((bytes, link) => bytes - (before.bytes[link] as number)));
  const gigabytes = (rounds * megabytes) / 1000;
  return {
    seconds: spreadOf(milliseconds).median / 1000,
    bytesToRing: busiest / (gigabytes * 2e9 * (1 - 1 / hosts.length)),
    cpuSecondsPerGigabyte: (after.cpu - before.cpu) / gigabytes / team.length,
  };
}

export function startServer({ address, through: [program, ...through] }: Host, ...flags: readonly string[]): void {
  spawn(program, [...through, natsServerFile() ?? 'nats-server', '-a', address, ...flags], { stdio: 'ignore' });
}

async function startCluster(hosts: readonly [Host, ...Host[]]): Promise<void> {
  const route = ({ address }: Host): string => `nats://${address}:6222`;
  for (const host of hosts)
    startServer(host, '--cluster_name', 'links', '--cluster', route(host), '--routes', route(hosts[0]));
  await delay(4000); // the servers discover each other
}
