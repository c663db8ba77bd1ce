// Maintains one connection for each job that should have a coordinator pod.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { type CoordinatorLink, type LinkOptions, linkCoordinator } from '../adapters/coordinator-link.ts';
import type { CoordinatorFacts } from '../core/facts.ts';
import type { CoordinatorRequest } from '../core/wanted-pods.ts';
import { coordinatorAddress } from '../objects/coordinator.ts';

export interface CoordinatorLinks {
  /** Returns the coordinator's status. `isWanted` is whether a coordinator pod exists or is about to. */
  facts(job: FineTuneJob, isWanted: boolean): Promise<CoordinatorFacts>;
  /** Sends a request to the coordinator. Repeats are suppressed until its reported state changes. */
  send(job: FineTuneJob, request: CoordinatorRequest): Promise<void>;
  /** Whether the connection is too new for a missing response to mean anything. */
  isConnecting(key: string): boolean;
  /** Closes a job's connection. Every `key` in this file is a job's `namespace/name`. */
  drop(key: string): void;
  close(): void;
}

interface OpenLink {
  readonly uid: string;
  readonly link: CoordinatorLink;
  readonly openedAt: number;
  /** The last request, and the state in which it was sent. */
  sent: string;
}

export interface LinksOptions {
  /** The credentials that the job's coordinator accepts. */
  readonly access: (job: FineTuneJob) => Promise<Pick<LinkOptions, 'certificates' | 'token'>>;
  readonly log: Logger;
  /** Called when a coordinator sends a status or its connection is lost. */
  readonly changed: (key: string) => void;
}

const noCoordinator: CoordinatorFacts = { reported: null, isReachable: false };
const connectingMilliseconds = 3000;

export function coordinatorLinks({ access, log, changed }: LinksOptions): CoordinatorLinks {
  const links = new Map<string, OpenLink>();
  const keyOf = ({ metadata }: FineTuneJob): string => `${metadata.namespace}/${metadata.name}`;
  const drop = (key: string): void => {
    links.get(key)?.link.close();
    links.delete(key);
  };
  const open = async (job: FineTuneJob): Promise<OpenLink> => {
    const key = keyOf(job);
    const link = linkCoordinator({
      address: coordinatorAddress(job),
      ...(await access(job)),
      changed: () => changed(key),
    });
    const connection: OpenLink = { uid: job.metadata.uid, link, openedAt: performance.now(), sent: '' };
    links.set(key, connection);
    return connection;
  };
  return {
    async facts(job, isWanted) {
      const key = keyOf(job);
      const connection = links.get(key);
      if (connection && (!isWanted || connection.uid !== job.metadata.uid)) drop(key);
      if (!isWanted) return noCoordinator;
      return (links.get(key) ?? (await open(job))).link.facts();
    },
    async send(job, request) {
      const connection = links.get(keyOf(job));
      if (!connection) return;
      const sent = JSON.stringify([request, connection.link.facts().reported?.state]);
      if (connection.sent === sent) return;
      connection.sent = sent;
      await connection.link.send(request).catch((error: unknown) => {
        connection.sent = '';
        log.warn({ job: keyOf(job), what: request, err: error }, 'the coordinator rejected a request');
      });
    },
    isConnecting(key) {
      const connection = links.get(key);
      if (!connection || connection.link.facts().reported !== null) return false;
      return performance.now() - connection.openedAt < connectingMilliseconds;
    },
    drop,
    close() {
      for (const key of [...links.keys()]) drop(key);
    },
  };
}
