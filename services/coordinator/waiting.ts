// What a coordinator on a cluster waits for before it can serve its job: files that are not uploaded, or its broker.
// It stays alive meanwhile, and tells the operator why at the address that it will serve the job at.

import { setTimeout as delay } from 'node:timers/promises';
import type { ServerWritableStream } from '@grpc/grpc-js';
import { waitingState } from '@thaw/common/cluster/names.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type RunningServer, startServer } from '@thaw/common/wire/server/start-server.ts';
import type { JobUpdate } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { callers } from './adapters/callers.ts';
import type { ServerAccess } from './adapters/grpc-server.ts';

export interface Wait {
  /** One word, as in the reason of a condition. */
  readonly reason: string;
  readonly message: string;
}

export interface Waiting {
  tell(wait: Wait): void;
  /** Resolves when the address is free again. */
  over(): Promise<void>;
}

export interface WaitingOptions extends Omit<ServerAccess, 'refused'> {
  /** host:port that gRPC listens on. */
  readonly listen: string;
  /** Is told each wait once, for the pod's log. */
  readonly say: (wait: Wait) => void;
}

type Watcher = ServerWritableStream<unknown, JobUpdate>;

/** Nothing listens until there is something to tell. */
export function waitingAt({ listen, say, ...access }: WaitingOptions): Waiting {
  const watchers = new Set<Watcher>();
  let current: Wait | null = null;
  let server: Promise<RunningServer> | null = null;
  const send = (watcher: Watcher): void => void watcher.write({ status: { state: waitingState, ...current } });
  const watch = (watcher: Watcher): void => {
    watchers.add(watcher.once('close', () => watchers.delete(watcher)));
    send(watcher);
  };
  return {
    tell(wait) {
      if (wait.message === current?.message) return;
      current = wait;
      say(wait);
      server ??= startServer(listen, { ...access, rules: callers, refused: () => undefined }, (started) =>
        started.addService(thawProto().Jobs.service, { Watch: watch }),
      );
      // An address that is taken is reported by over().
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

/** Tries again, every so many milliseconds, for as long as the work throws NotUploaded. */
export async function untilUploaded<T>(waiting: Waiting, milliseconds: number, work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (thrown) {
      const { code, message } = toThawError(thrown);
      if (code !== 'NotUploaded') throw thrown;
      waiting.tell({ reason: code, message });
      await delay(milliseconds);
    }
  }
}

/** What to tell of a broker that does not answer. */
export function brokerWait({ message }: Error): Wait {
  const remedy =
    'where NetworkPolicies deny egress, `kubectl apply -n NAMESPACE -f deploy/k8s/egress.yaml` allows what jobs need';
  return { reason: 'BrokerUnreachable', message: `${message}; ${remedy}` };
}
