// The replies of `thaw serve`: JSON, streams of server-sent events, and errors.

import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';

export interface HttpResponse {
  readonly status: number;
  readonly body: unknown;
  /** Number of samples or prompts processed. */
  readonly samples?: number;
}

/** A response of server-sent events. `ended` has its outcome, for the metrics, and never rejects. */
export interface StreamedResponse {
  readonly events: ReadableStream<Uint8Array>;
  readonly ended: Promise<HttpResponse>;
}

/** Sends one event. A string is sent as it is, and anything else as JSON. */
export type SendEvent = (event: unknown) => void;

/** Streams the events that `write` sends. If it fails, the last event is the body of `refusalOf`. */
export function streamEvents(
  write: (send: SendEvent) => Promise<void>,
  refusalOf: (error: ThawError) => HttpResponse,
): StreamedResponse {
  const { readable, writable } = new TextEncoderStream();
  const writer = writable.getWriter();
  // A client that has left cancels the stream.
  const ignore = (): void => undefined;
  const send: SendEvent = (event) =>
    void writer.write(`data: ${typeof event === 'string' ? event : JSON.stringify(event)}\n\n`).catch(ignore);
  const ended = write(send).then(
    () => ({ status: 200, body: null, samples: 1 }),
    (thrown: unknown) => {
      const refusal = refusalOf(toThawError(thrown));
      send(refusal.body);
      return refusal;
    },
  );
  return { events: readable, ended: ended.finally(() => void writer.close().catch(ignore)) };
}

/** An error with an HTTP status of its own. */
export class Refusal extends ThawError {
  readonly status: number;

  constructor(status: number, code: ThawError['code'], message: string) {
    super(code, message);
    this.status = status;
  }
}

/** The server is at capacity. The client may retry. */
export function tooBusy(): Refusal {
  return new Refusal(503, 'Cancelled', 'the server is busy; try again in a second');
}

const statuses: Readonly<Partial<Record<ThawError['code'], number>>> = { DataInvalid: 400, Cancelled: 503 };

export function errorResponse(error: ThawError): HttpResponse {
  const { code, message } = error;
  if (!(error instanceof Refusal)) return { status: statuses[code] ?? 500, body: { error: message, code } };
  return { status: error.status, body: { error: message, ...(error.status !== 503 && { code }) } };
}
