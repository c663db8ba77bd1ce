// A fake coordinator for operator tests that reports a scripted status. It uses real gRPC and the job's real
// certificates, on a Unix socket in a temporary folder, so no cluster DNS name is resolved.

import type { TestContext } from 'node:test';
import {
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
} from '@grpc/grpc-js';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { tokenKey } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobUpdate } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { coordinatorAddress } from '../objects/coordinator.ts';
import { certificateKeys, credentialKeys, makeCredentials } from '../objects/credentials.ts';
import { operatorKey } from '../objects/operator-key.ts';
import { aJob } from './some-facts.ts';

export const someKey = operatorKey(Buffer.alloc(32, 1));

/** Cached because certificates are slow to create and depend only on the uid, which all test jobs share. */
let credentials: ReturnType<typeof makeCredentials> | undefined;
const { Jobs } = thawProto();

/** Renames the job so that its coordinator's address is a socket in the folder. */
export function servedIn(folder: string, job: FineTuneJob): FineTuneJob {
  return { ...job, metadata: { ...job.metadata, name: `unix:${folder}/j` } };
}

export interface ScriptedCoordinator {
  /** The requests so far, as in `Scale {"replicas":3}`. */
  readonly asked: string[];
  /** Why requests are refused; null accepts them. */
  refusal: string | null;
  /** Sends a status to all current and future watchers. */
  report(status: JobStatus): void;
  /** Ends every watch. */
  hangUp(): void;
}

/** Starts the coordinator of a job from `servedIn`. Watchers without the job's token get no status. */
export async function scriptedCoordinator(context: TestContext, job: FineTuneJob): Promise<ScriptedCoordinator> {
  credentials ??= makeCredentials(aJob(), someKey, new Date());
  const { stringData: secret = {} } = await credentials;
  const [ca, cert, key] = certificateKeys('coordinator').map((name) => Buffer.from(secret[name] ?? ''));
  const watchers = new Set<ServerWritableStream<unknown, JobUpdate>>();
  let current: JobStatus | null = null;
  const coordinator: ScriptedCoordinator = {
    asked: [],
    refusal: null,
    report(status) {
      current = { trainersAsked: status.trainersWanted ?? 0, ...status };
      for (const watcher of watchers) watcher.write({ status: current });
    },
    hangUp() {
      for (const watcher of watchers) watcher.end();
      watchers.clear();
    },
  };
  const answering = (name: string) => (call: ServerUnaryCall<object, object>, reply: sendUnaryData<object>) => {
    coordinator.asked.push(`${name} ${JSON.stringify(call.request)}`);
    reply(coordinator.refusal === null ? null : { details: coordinator.refusal }, {});
  };
  const server = new Server();
  server.addService(Jobs.service, {
    ...Object.fromEntries(['Scale', 'Suspend', 'Resume', 'Cancel'].map((name) => [name, answering(name)])),
    Watch(watcher: ServerWritableStream<unknown, JobUpdate>) {
      if (watcher.metadata.get(tokenKey)[0] !== secret[credentialKeys.token]) return void watcher.end();
      watchers.add(watcher.once('cancelled', () => watchers.delete(watcher)));
      watcher.write(current ? { status: current } : {});
    },
  });
  context.after(() => server.forceShutdown());
  const pair = { cert_chain: cert as Buffer, private_key: key as Buffer };
  await new Promise((resolve, reject) =>
    server.bindAsync(coordinatorAddress(job), ServerCredentials.createSsl(ca as Buffer, [pair], true), (error) =>
      error ? reject(error) : resolve(null),
    ),
  );
  return coordinator;
}
