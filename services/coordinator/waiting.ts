// On a cluster, a coordinator may have to wait for uploads, its bucket or its broker before it can serve the job. It
// stays alive and reports the reason to the operator at its regular gRPC address.

import type { ServerWritableStream } from '@grpc/grpc-js';
import { waitingState } from '@thaw/cluster/names.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type RunningServer, startServer } from '@thaw/common/wire/server/start-server.ts';
import type { JobUpdate } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { callers } from './adapters/callers.ts';
import type { ServerAccess } from './adapters/grpc-server.ts';

export interface Wait {
  /** A CamelCase condition reason. */
  readonly reason: string;
  readonly message: string;
}

export interface WaitReporter {
  report(wait: Wait): void;
  /** Resolves when the address is free again. */
  over(): Promise<void>;
}

export interface WaitingOptions extends Omit<ServerAccess, 'refused'> {
  /** host:port that gRPC listens on. */
  readonly listen: string;
  /** Called once per wait, for the pod's log. */
  readonly onWait: (wait: Wait) => void;
}

type Watcher = ServerWritableStream<unknown, JobUpdate>;

/** Creates the wait reporter. Its server starts only when there is a wait to report. */
export function createWaitReporter({ listen, onWait, ...access }: WaitingOptions): WaitReporter {
  const watchers = new Set<Watcher>();
  let current: Wait | null = null;
  let server: Promise<RunningServer> | null = null;
  const send = (watcher: Watcher): void => void watcher.write({ status: { state: waitingState, ...current } });
  const watch = (watcher: Watcher): void => {
    watchers.add(watcher.once('close', () => watchers.delete(watcher)));
    send(watcher);
  };
  return {
    report(wait) {
      if (wait.message === current?.message) return;
      current = wait;
      onWait(wait);
      server ??= startServer(listen, { ...access, rules: callers, refused: () => undefined }, (started) =>
        started.addService(thawProto().Jobs.service, { Watch: watch }),
      );
      // over() reports an address that is already in use.
      server.catch(() => undefined);
      watchers.forEach(send);
    },
    async over() {
      const closing = server;
      [current, server] = [null, null];
      await (await closing)?.close(0);
    },
  };
}

/** Retries `work` at the given interval for as long as it throws NotUploaded. */
export function untilUploaded<T>(waiting: WaitReporter, milliseconds: number, work: () => Promise<T>): Promise<T> {
  return retry(work, {
    pauseAfter(thrown) {
      const { code, message } = toThawError(thrown);
      if (code !== 'NotUploaded') throw thrown;
      waiting.report({ reason: code, message });
      return milliseconds;
    },
  });
}

/** Describes the wait for an unreachable broker. */
export function brokerWait({ message }: Error): Wait {
  const remedy =
    "if NetworkPolicies deny egress, allow the job's traffic with " +
    '`kubectl apply -n NAMESPACE -f deploy/k8s/egress.yaml`';
  return { reason: 'BrokerUnreachable', message: `${message}; ${remedy}` };
}
