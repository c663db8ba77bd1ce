// Simulated hosts on one machine: network namespaces on a switch, each with a link of limited speed in both directions.
// Requires root, `ip` and `tc`.

import { execFileSync, spawnSync } from 'node:child_process';

export interface Host {
  readonly namespace: string;
  readonly address: string;
  /** A command prefix that runs a program on this host. Its own mount namespace keeps it from sharing memory. */
  readonly through: readonly [string, ...string[]];
  /** The counters of the host's interface: bytes received, then bytes sent. */
  bytes(): number[];
  pids(): number[];
}

function run(command: string): string {
  const [program = '', ...args] = command.split(' ');
  return execFileSync(program, args, { encoding: 'utf8' });
}

/** Runs `work` on new hosts, then kills their processes and removes them. `megabits` 0 means unlimited. */
export async function withHosts<T>(
  count: number,
  megabits: number,
  work: (hosts: readonly Host[]) => Promise<T>,
): Promise<T> {
  const fabric = `thaw-${process.pid}`;
  const hosts: Host[] = [];
  run(`ip netns add ${fabric}`);
  try {
    run(`ip -n ${fabric} link add switch up type bridge`);
    for (let index = 0; index < count; index++) {
      const [namespace, address, port] = [`${fabric}-${index}`, `10.77.0.${index + 1}`, `port${index}`];
      run(`ip netns add ${namespace}`);
      hosts.push(hostIn(namespace, address));
      run(`ip -n ${fabric} link add ${port} up master switch type veth peer name eth0 netns ${namespace}`);
      for (const change of [`addr add ${address}/24 dev eth0`, 'link set eth0 up', 'link set lo up'])
        run(`ip -n ${namespace} ${change}`);
      if (megabits === 0) continue;
      const limit = `root tbf rate ${megabits}mbit burst 128kb latency 300ms`;
      run(`tc -n ${namespace} qdisc add dev eth0 ${limit}`);
      run(`tc -n ${fabric} qdisc add dev ${port} ${limit}`);
    }
    return await work(hosts);
  } finally {
    spawnSync('kill', ['-9', ...hosts.flatMap((host) => host.pids().map(String))]);
    for (const namespace of [fabric, ...hosts.map((host) => host.namespace)]) run(`ip netns delete ${namespace}`);
  }
}

function hostIn(namespace: string, address: string): Host {
  return {
    namespace,
    address,
    through: ['ip', 'netns', 'exec', namespace],
    bytes() {
      const [{ stats64 }] = JSON.parse(run(`ip -n ${namespace} -json -stats link show eth0`));
      return [stats64.rx.bytes, stats64.tx.bytes];
    },
    pids: () => (run(`ip netns pids ${namespace}`).match(/\d+/g) ?? []).map(Number),
  };
}
