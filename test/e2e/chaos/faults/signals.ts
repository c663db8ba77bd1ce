// Signals that kill, terminate or temporarily stop one trainer, all trainers, the coordinator or nats-server. If the
// run does not survive a signal, it is resumed.

import { readFile } from 'node:fs/promises';
import type { Relative } from '../../../support/thaw-process.ts';
import { always, atOnce, type Fault } from '../fault.ts';
import type { RunUnderTest } from '../run-under-test.ts';

type Role = Exclude<Relative['role'], 'other'>;

/** Milliseconds. After five seconds, the coordinator continues without a stopped trainer. */
const stopped = [50, 7000] as const;

export const killOne = signalOne('trainer', 'SIGKILL', 'killed');
export const killAll = signalAll('SIGKILL', 'killed');
export const leaveOne = signalOne('trainer', 'SIGTERM', 'asked to leave');
export const leaveAll = signalAll('SIGTERM', 'asked to leave');
export const stopOne = stop('trainer', stopped);
export const killCoordinator = signalOne('coordinator', 'SIGKILL', 'killed');
export const stopCoordinator = stop('coordinator', stopped);
export const killBroker = signalOne('nats-server', 'SIGKILL', 'killed');
export const stopBroker = stop('nats-server', stopped);
export const killServer = signalOne("trainer's nats-server", 'SIGKILL', 'killed');
export const stopServer = stop("trainer's nats-server", stopped);

export const interrupt: Fault = {
  kind: 'Ctrl-C',
  isPossible: always,
  async inject(run) {
    process.kill(run.pid, 'SIGINT');
    return { description: 'the run is interrupted', victims: [], healed: atOnce };
  },
};

/** Kills the trainers and servers of one of the nodes that node-names.cjs assigns. */
export const loseNode: Fault = {
  kind: 'a lost node',
  isPossible: always,
  async inject(run, random) {
    const node = random.between(0, 1);
    const victims: number[] = [];
    for (const pid of [...(await run.trainers()), ...(await run.processes("trainer's nats-server"))]) {
      const [, number] =
        /THAW_TRAINER_NAME=[^\0]*?(\d+)\0/.exec(await readFile(`/proc/${pid}/environ`, 'latin1').catch(() => '')) ?? [];
      if (Number(number) % 2 === node) victims.push(pid);
    }
    for (const pid of victims) signalIfThere(pid, 'SIGKILL');
    return victims.length === 0 ? null : { description: `node-${node} is lost`, victims, healed: atOnce };
  },
};

function signalOne(role: Role, signal: NodeJS.Signals, what: string): Fault {
  return {
    kind: `${signal} to a ${role}`,
    isPossible: always,
    async inject(run, random) {
      const pids = await run.processes(role);
      if (pids.length === 0) return null;
      const victim = random.pick(pids);
      signalIfThere(victim, signal);
      return { description: `${role} ${victim} is ${what}`, victims: [victim], healed: atOnce };
    },
  };
}

function signalAll(signal: NodeJS.Signals, what: string): Fault {
  return {
    kind: `${signal} to all trainers`,
    isPossible: always,
    async inject(run) {
      const pids = await run.trainers();
      for (const pid of pids) signalIfThere(pid, signal);
      const description = `trainers ${pids.join(', ')} are ${what}`;
      return pids.length === 0 ? null : { description, victims: pids, healed: atOnce };
    },
  };
}

function stop(role: Role, [least, most]: readonly [number, number]): Fault {
  return {
    kind: `SIGSTOP to a ${role}`,
    isPossible: always,
    async inject(run, random) {
      const milliseconds = random.between(least, most);
      const pids = await run.processes(role);
      if (pids.length === 0) return null;
      const victim = random.pick(pids);
      signalIfThere(victim, 'SIGSTOP');
      const description = `${role} ${victim} is stopped for ${milliseconds} ms`;
      return { description, victims: [victim], healed: wake(run, victim, milliseconds) };
    },
  };
}

async function wake(run: RunUnderTest, pid: number, milliseconds: number): Promise<void> {
  await run.pause(milliseconds);
  signalIfThere(pid, 'SIGCONT');
}

/** Ignores a process that has already exited. */
function signalIfThere(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
  }
}
