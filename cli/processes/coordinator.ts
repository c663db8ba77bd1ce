// Starts the coordinator as a child of the launcher and parses its stdout messages, including the job's outcome. A
// killed coordinator is restarted on the same address and takes over the run with the surviving trainers.

import { fileURLToPath } from 'node:url';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import type { JobEnd } from '@thaw/results/phase.ts';
import { type Child, type ChildOptions, describeExit, processLostError } from './child.ts';

export interface CoordinatorChild {
  readonly child: Child;
  /**
   * Resolves when the coordinator has claimed the output folder. Like `ready`, it rejects if the coordinator fails to
   * start or exits.
   */
  readonly claimed: Promise<void>;
  readonly ready: Promise<ReadyCoordinator>;
  /** The job's outcome from the coordinator's last message, or null if it has not reported one. */
  jobEnd(): JobEnd | null;
}

export interface ReadyCoordinator {
  readonly grpcPort: number;
  /** Address of the live page, host:port. */
  readonly pageAddress: string;
}

interface CoordinatorMessage {
  /** Download progress, for display. */
  readonly fetching?: string;
  /** Tokenization progress, for display. */
  readonly cutting?: string;
  readonly warning?: string;
  /** True once the coordinator has claimed the output folder. */
  readonly claimed?: boolean;
  /** True with the addresses once the coordinator listens; false with `code` and `message` if startup failed. */
  readonly ready?: boolean;
  readonly grpcPort?: number;
  readonly pageAddress?: string;
  readonly code?: string;
  readonly message?: string;
  readonly ended?: JobEnd;
}

export interface CoordinatorListener {
  /** Called with a description of a slow startup step, such as a download. */
  busy(doing: string): void;
  warn(message: string): void;
}

export function startCoordinator(
  start: (options: ChildOptions) => Child,
  env: NodeJS.ProcessEnv,
  { busy, warn }: CoordinatorListener,
): CoordinatorChild {
  const file = fileURLToPath(programFile('coordinator'));
  const args = [...process.execArgv, file];
  const child = start({ name: 'coordinator', command: process.execPath, args, env });
  let end: JobEnd | null = null;
  const onMessage = (handler: (received: CoordinatorMessage) => void): void =>
    child.onLine((line) => handler(JSON.parse(line) as CoordinatorMessage));
  onMessage((received) => {
    if (received.fetching !== undefined) busy(`downloading ${received.fetching}`);
    if (received.cutting !== undefined) busy(`tokenizing ${received.cutting}`);
    if (received.warning !== undefined) warn(received.warning);
    end = received.ended ?? (received.ready === false ? { phase: 'Failed', failure: startupErrorOf(received) } : end);
  });
  const waitForMessage = <T>(pick: (received: CoordinatorMessage) => T | undefined): Promise<T> => {
    const promise = new Promise<T>((resolve, reject) => {
      onMessage((received) => {
        if (received.ready === false) return reject(startupErrorOf(received));
        const picked = pick(received);
        if (picked !== undefined) resolve(picked);
      });
      void child.exited.then((exit) => {
        const how = `the coordinator ${describeExit(exit)} before it was ready: ${child.errorSummary()}`;
        const { code, message } = processLostError(exit, 'CoordinatorLost', how);
        reject(new ThawError(code, message));
      });
    });
    promise.catch(() => undefined);
    return promise;
  };
  return {
    child,
    claimed: waitForMessage(({ claimed }) => (claimed ? null : undefined)).then(() => undefined),
    ready: waitForMessage(({ ready, grpcPort, pageAddress }) =>
      ready && grpcPort !== undefined && pageAddress !== undefined ? { grpcPort, pageAddress } : undefined,
    ),
    jobEnd: () => end,
  };
}

function startupErrorOf({ code = '', message = '' }: CoordinatorMessage): ThawError {
  return new ThawError(errorCodeOf(code), message);
}
