// Times training steps in two single-thread processes, with the engine, collective and optimizer of real trainers.

import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import type { StepMemberOptions, StepTimes } from './step-member.ts';

export const processes = 2;

/** Times the first stage of the folder's job on two trainers, taking the slower one for each step. */
export async function thawSteps(
  folder: string,
  how: Pick<StepMemberOptions, 'steps' | 'warmSteps'>,
): Promise<StepTimes> {
  const file = natsServerFile();
  if (!file) throw new Error('nats-server is missing: run ./thaw once to install it');
  const server = await startNatsServer(file);
  const children: ChildProcess[] = [];
  try {
    for (let rank = 0; rank < processes; rank++) {
      const options: StepMemberOptions = { natsUrl: server.url, rank, members: processes, folder, ...how };
      const member = fileURLToPath(new URL('./step-member.ts', import.meta.url));
      children.push(fork(member, [JSON.stringify(options)], { execArgv: ['--import', 'tsx'] }));
    }
    const [first, ...others] = await Promise.all(children.map(timesOf));
    const slower = (times: readonly number[], pick: (of: StepTimes) => readonly number[]): number[] =>
      times.map((time, step) => Math.max(time, ...others.map((other) => pick(other)[step] as number)));
    const { prefix = [], rest = [] } = first ?? {};
    return { prefix: slower(prefix, (of) => of.prefix), rest: slower(rest, (of) => of.rest) };
  } finally {
    for (const child of children) child.kill('SIGKILL');
    await server.stop();
  }
}

function timesOf(child: ChildProcess): Promise<StepTimes> {
  return new Promise((resolve, reject) => {
    child.once('exit', (code) => reject(new Error(`a member exited with ${code}`)));
    child.once('message', (message) => resolve(message as StepTimes));
  });
}
