// The Jobs gRPC service. The CLI and operator call it to read status and events, and to scale, suspend or cancel the
// job.

import { type ServerWritableStream, type sendUnaryData, status } from '@grpc/grpc-js';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobsHandlers } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { JobUpdate } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import type { WatchJobRequest__Output } from '@thaw/proto/gen/thaw/v1/WatchJobRequest.ts';

export interface JobView {
  status(): JobStatus;
  /** Returns the event lines from index `from` (0 is the oldest retained line), and the index to request next. */
  events(from: number): { readonly lines: readonly string[]; readonly next: number };
  /** Whether the job is over and its last event is among `events`. */
  ended(): boolean;
  cancel(reason: string): void;
  /** Sets the number of trainers. Returns an error message if the number is invalid, or null. */
  scale(replicas: number): string | null;
  /** Suspends the job. Like `resume`, returns the reason if that is not possible, or null. */
  suspend(reason: string): string | null;
  resume(): string | null;
  exited(exit: { readonly name: string; readonly pid: number; readonly reason: string }): void;
}

const updateMilliseconds = 100;

export function createJobsService(view: JobView): JobsHandlers {
  return {
    Get: (_call, reply) => reply(null, view.status()),
    Watch: (call) => watch(call, view),
    Cancel: (call, reply) => {
      view.cancel(call.request.reason || 'cancelled by the user');
      reply(null, view.status());
    },
    Scale: ({ request }, reply) => respond(view, reply, view.scale(request.replicas)),
    ReportExit: ({ request }, reply) => {
      view.exited(request);
      reply(null, {});
    },
    Suspend: ({ request }, reply) => respond(view, reply, view.suspend(request.reason || 'requested by the user')),
    Resume: (_call, reply) => respond(view, reply, view.resume()),
  };
}

function respond(view: JobView, reply: sendUnaryData<JobStatus>, problem: string | null): void {
  if (problem === null) reply(null, view.status());
  else reply({ name: 'JobInvalid', message: problem, details: problem, code: status.INVALID_ARGUMENT });
}

function watch(call: ServerWritableStream<WatchJobRequest__Output, JobUpdate>, view: JobView): void {
  let next = 0;
  let lastSentJson = '';
  const update = (): void => {
    const over = view.ended();
    const events = view.events(next);
    const jobStatus = view.status();
    const statusJson = JSON.stringify(jobStatus);
    next = events.next;
    if (events.lines.length > 0 || statusJson !== lastSentJson)
      call.write({ status: jobStatus, events: [...events.lines] });
    lastSentJson = statusJson;
    if (!over) return;
    stop();
    call.end();
  };
  const stop = (): void => clearInterval(timer);
  const timer = setInterval(update, updateMilliseconds);
  call.on('cancelled', stop);
  call.on('error', stop);
  update();
}
