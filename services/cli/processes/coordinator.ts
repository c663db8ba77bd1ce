// Runs the coordinator as a child of the launcher: how it is started, what it says on stdout, and how the job ended by
// its own account. A coordinator that was killed is started again on the same address: it takes the run over with the
// trainers that are alive.

import { fileURLToPath } from 'node:url';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobEnd } from '@thaw/common/results/phase.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { type Child, type ChildOptions, describeExit, lossOf } from './child.ts';

export interface CoordinatorChild {
  readonly child: Child;
  /**
   * Resolves when the output folder belongs to the coordinator. Rejects, as `ready` does, with its error when it cannot
   * begin, or when it is gone.
   */
  readonly claimed: Promise<void>;
  readonly ready: Promise<ReadyCoordinator>;
  /** How the job ended, by the coordinator's last message; null as long as there is none. */
  jobEnd(): JobEnd | null;
}

export interface ReadyCoordinator {
  readonly grpcPort: number;
  /** Address of the live page, host:port. */
  readonly pageAddress: string;
}

interface Said {
  readonly fetching?: string;
  readonly cutting?: string;
  readonly warning?: string;
  readonly claimed?: boolean;
  readonly ready?: boolean;
  readonly grpcPort?: number;
  readonly pageAddress?: string;
  readonly code?: string;
  readonly message?: string;
  readonly ended?: JobEnd;
}

export interface CoordinatorListener {
  /** Told what takes the coordinator long, such as `fetching` something. */
  busy(doing: string): void;
  warn(message: string): void;
}

/** Starts a coordinator. */
export function startCoordinator(
  start: (options: ChildOptions) => Child,
  env: NodeJS.ProcessEnv,
  { busy, warn }: CoordinatorListener,
): CoordinatorChild {
  const file = fileURLToPath(programFile('coordinator'));
  const args = [...process.execArgv, file];
  const child = start({ name: 'coordinator', command: process.execPath, args, env });
  let end: JobEnd | null = null;
  const onSaid = (handler: (said: Said) => void): void => child.onLine((line) => handler(JSON.parse(line) as Said));
  onSaid((said) => {
    if (said.fetching !== undefined) busy(`fetching ${said.fetching}`);
    if (said.cutting !== undefined) busy(`cutting ${said.cutting}`);
    if (said.warning !== undefined) warn(said.warning);
    end = said.ended ?? (said.ready === false ? { phase: 'Failed', failure: refusalOf(said) } : end);
  });
  const heard = <T>(pick: (said: Said) => T | undefined): Promise<T> => {
    const promise = new Promise<T>((resolve, reject) => {
      onSaid((said) => {
        if (said.ready === false) return reject(refusalOf(said));
        const picked = pick(said);
        if (picked !== undefined) resolve(picked);
      });
      void child.exited.then((exit) => {
        const how = `the coordinator ${describeExit(exit)} before it was ready: ${child.lastWords()}`;
        const { code, message } = lossOf(exit, 'CoordinatorLost', how);
        reject(new ThawError(code, message));
      });
    });
    promise.catch(() => undefined);
    return promise;
  };
  return {
    child,
    claimed: heard(({ claimed }) => (claimed ? null : undefined)).then(() => undefined),
    ready: heard(({ ready, grpcPort, pageAddress }) =>
      ready && grpcPort !== undefined && pageAddress !== undefined ? { grpcPort, pageAddress } : undefined,
    ),
    jobEnd: () => end,
  };
}

function refusalOf({ code = '', message = '' }: Said): ThawError {
  return new ThawError(errorCodeOf(code), message);
}
