// The operator's gRPC connection to one job's coordinator: watches its status and sends requests. The link always
// reconnects, because a replacement pod gets a new IP address behind the same Service.

import type { ClientReadableStream, ServiceError } from '@grpc/grpc-js';
import { waitingState } from '@thaw/cluster/names.ts';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { outdatedCoordinator } from '@thaw/results/migration/coordinator-status.ts';
import { isTerminalPhase } from '@thaw/results/phase.ts';
import type { CoordinatorFacts, CoordinatorStatus, Problem } from '../core/facts.ts';
import type { CoordinatorRequest } from '../core/wanted-pods.ts';

export interface CoordinatorLink {
  /** The coordinator's latest status, and whether it is reachable. */
  facts(): CoordinatorFacts;
  /** Resolves when the coordinator has accepted the request. Throws with the reason if it refuses. */
  send(request: CoordinatorRequest): Promise<void>;
  close(): void;
}

export interface LinkOptions {
  /** The coordinator's address as host:port. */
  readonly address: string;
  readonly certificates: Certificates;
  readonly token: string;
  /** Called when a status arrives or the connection is lost. */
  readonly changed: () => void;
}

const retryMilliseconds = 1000;
const requestMilliseconds = 10_000;
const suspendReason = 'its FineTuneJob is suspended';

export function linkCoordinator({ address, certificates, token, changed }: LinkOptions): CoordinatorLink {
  const client = connectJobs(address, { certificates, token });
  let reported: CoordinatorStatus | null = null;
  let isReachable = false;
  let waitsFor: Problem | null = null;
  let isClosed = false;
  let stream: ClientReadableStream<JobUpdate__Output> | null = null;
  let timer: NodeJS.Timeout | undefined;

  const watch = (): void => {
    const opened = client.watch({});
    stream = opened;
    opened.on('data', ({ status }: JobUpdate__Output) => {
      if (!status) return;
      const { state, reason, message } = status;
      isReachable = state !== waitingState;
      waitsFor = isReachable ? null : { reason, message };
      if (isReachable)
        reported = { ...coordinatorStatusOf(status), ...(!isTerminalPhase(state) && outdatedCoordinator(status)) };
      changed();
    });
    opened.on('error', () => undefined); // a 'status' event follows
    opened.once('status', () => {
      // A job that has ended sends no further status.
      if (isClosed || (reported && isTerminalPhase(reported.state))) return;
      const hasResponded = isReachable || waitsFor !== null;
      [isReachable, waitsFor] = [false, null];
      if (hasResponded) changed();
      timer = setTimeout(watch, retryMilliseconds);
    });
  };
  watch();

  return {
    facts: () => ({ reported, isReachable, ...(waitsFor && { waitsFor }) }),
    send: (request) =>
      new Promise((resolve, reject) => {
        const onReply = (error: ServiceError | null): void => (error ? reject(new Error(error.details)) : resolve());
        const options = { deadline: Date.now() + requestMilliseconds };
        if (request.kind === 'scale') client.scale({ replicas: request.replicas }, options, onReply);
        else if (request.kind === 'suspend') client.suspend({ reason: suspendReason }, options, onReply);
        else if (request.kind === 'resume') client.resume({}, options, onReply);
        else client.cancel({ reason: request.reason }, options, onReply);
      }),
    close() {
      isClosed = true;
      clearTimeout(timer);
      stream?.cancel();
      client.close();
    },
  };
}

function coordinatorStatusOf(status: JobStatus__Output): CoordinatorStatus {
  const { state, reason, message, trainersReady, trainersWanted, trainersAsked, trainersMax } = status;
  const { advice, slowExchange, weightsDigest, progress, trainerNeeds, standing, serving } = status;
  return {
    state,
    reason,
    message,
    trainersReady,
    trainersWanted,
    trainersAsked,
    trainersMax: trainersMax || Number.POSITIVE_INFINITY,
    advice,
    slowExchange,
    ...(status.earlierJob && { earlierJob: status.earlierJob }),
    ...(status.cacheWarning && { cacheWarning: status.cacheWarning }),
    ...(status.preprocessing && { preprocessing: status.preprocessing }),
    ...(status.idle && { idle: status.idle }),
    ...(status.faults.length > 0 && { faults: status.faults }),
    weightsDigest,
    trainerNeeds,
    standing,
    serving,
    progress: progress && {
      phase: progress.phase,
      phaseRatio: progress.phaseTotal > 0 ? progress.phaseDone / progress.phaseTotal : 0,
      ...(progress.outlook && { outlook: progress.outlook }),
      stageName: progress.stageName,
      epochInStage: progress.epochInStage,
      step: progress.step,
      ratio: progress.ratio,
      remainingSeconds: progress.remainingSeconds,
      metrics: progress.metrics ?? {},
    },
  };
}
