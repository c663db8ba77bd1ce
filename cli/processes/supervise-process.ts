// Supervises an essential process, the coordinator or the broker, with the same restart policy as trainers. The run
// ends when the policy gives up or the process reports its own reason for exiting.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { secondsText } from '@thaw/common/text/number-text.ts';
import { type Child, describeExit } from './child.ts';
import { type Ending, restartDecision, restartsText } from './restart-policy.ts';

export interface SupervisorOptions {
  readonly first: Started;
  /** Restarts the process. Throws if it fails to start, which counts as a crash. */
  readonly restart: () => Promise<Started>;
  /** Whether the process reported its own reason for exiting. */
  readonly gaveReason: (child: Child) => boolean;
  /** Whether the job is over, or has been asked to end. */
  readonly isOver: () => boolean;
  readonly warn: (message: string) => void;
  /** Monotonic time in milliseconds. */
  readonly monotonic: () => number;
  readonly wait: (milliseconds: number) => Promise<void>;
}

export interface Started {
  readonly child: Child;
  /** Resolves when the process is ready. Rejects if it exits first, which `child.exited` also reports. */
  readonly ready: Promise<unknown>;
}

export interface SupervisedProcess {
  /** The newest process. */
  readonly child: Child;
  /** Resolves once the process has exited and will not be restarted. */
  readonly gone: Promise<FinalExit>;
  readonly isGone: boolean;
}

export interface FinalExit {
  readonly child: Child;
  /** Describes the exit: `nats-server (pid 7) was killed by SIGKILL, after 5 consecutive restarts`. */
  readonly how: string;
}

/** Restart policy input for a process that has no replicas. */
const alone = { isTraining: true, others: 0, wanted: 1, min: 1 } as const;

export function superviseProcess(options: SupervisorOptions): SupervisedProcess {
  let { child } = options.first;
  let isGone = false;
  const gone = restartLoop(options, (started) => {
    child = started;
  }).finally(() => {
    isGone = true;
  });
  return {
    get child() {
      return child;
    },
    gone,
    get isGone() {
      return isGone;
    },
  };
}

async function restartLoop(options: SupervisorOptions, started: (child: Child) => void): Promise<FinalExit> {
  const { restart, gaveReason, isOver, warn, wait } = options;
  let { child } = options.first;
  let end = await endOf(options.first, options);
  for (let deaths = 0; ; ) {
    const { exit, how, readyMilliseconds } = end;
    const ending = { exit, gaveReason: gaveReason(child), readyMilliseconds, deaths };
    const verdict = restartDecision(ending, { ...alone, isOver: isOver() });
    if (verdict.kind !== 'restart')
      return { child, how: how + restartsText(verdict.kind === 'end' ? verdict.restarts : 0) };
    const { afterMilliseconds } = verdict;
    deaths = verdict.deaths;
    warn(`${how}; restarting it${afterMilliseconds > 0 ? ` in ${secondsText(afterMilliseconds / 1000)}` : ''}`);
    if (afterMilliseconds > 0) await wait(afterMilliseconds);
    if (isOver()) return { child, how };
    try {
      const next = await restart();
      ({ child } = next);
      started(child);
      end = await endOf(next, options);
    } catch (thrown) {
      end = notStarted(child, thrown);
    }
  }
}

interface End extends Pick<Ending, 'exit' | 'readyMilliseconds'> {
  /** Describes the exit. */
  readonly how: string;
}

async function endOf({ child, ready }: Started, { monotonic }: SupervisorOptions): Promise<End> {
  let readyAt: number | null = null;
  ready.then(
    () => {
      readyAt = monotonic();
    },
    () => undefined,
  );
  const exit = await child.exited;
  const how = `${child.name} (pid ${child.pid}) ${describeExit(exit)}`;
  return { exit, how, readyMilliseconds: readyAt === null ? null : monotonic() - readyAt };
}

/** Treats a failed start as a crash. */
function notStarted({ name }: Child, thrown: unknown): End {
  const how = `${name} could not be restarted: ${toThawError(thrown).message}`;
  return { exit: { code: 1, signal: null }, how, readyMilliseconds: null };
}
