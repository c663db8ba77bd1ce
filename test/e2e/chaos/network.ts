// Gives each run its own network namespace with a private loopback interface, so that network faults affect only that
// run. Requires Linux, root, nft and tc.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const execute = promisify(execFile);

/** The listening and source address of a run's processes. */
export const loopback = '127.0.0.1';
/** The proxy's source address, which keeps its connections from being redirected back to it. */
export const ownAddress = '127.0.0.2';

/** A command prefix that runs a program in a new network namespace. */
export const ownNetwork: readonly string[] = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];

/** A command prefix that runs a program in the network namespace of a process. */
export function networkOf(pid: number): readonly string[] {
  return ['nsenter', `--target=${pid}`, '--net'];
}

/** Runs a program in the network namespace of a process, and returns its stdout. */
export async function inNetworkOf(pid: number, program: string, ...args: string[]): Promise<string> {
  const [nsenter = '', ...where] = networkOf(pid);
  const { stdout } = await execute(nsenter, [...where, program, ...args]);
  return stdout;
}

/** Whether this user can create network namespaces, and the fault injection tools are installed. */
export async function canBreakNetworks(): Promise<boolean> {
  const [unshare = '', ...rest] = ownNetwork;
  const nat = 'table ip t { chain c { type nat hook output priority -100; tcp dport 1 redirect to :2; }; }';
  const rule = `nft '${nat}' && tc qdisc show dev lo && ss -Htn`;
  return execute(unshare, [...rest, 'sh', '-c', rule]).then(
    () => true,
    () => false,
  );
}
