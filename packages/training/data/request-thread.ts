// Sends numbered requests to a worker thread and matches its replies. The thread starts with the first request, and
// keeps the process alive only while a request is pending.

import type { MessagePort, Worker } from 'node:worker_threads';

/** Rejects if the thread fails, and so does every later call. */
export type ThreadRequest<Request, Reply> = (
  request: Request,
  transfer?: (ArrayBuffer | MessagePort)[],
) => Promise<Reply>;

/** A request or a reply as it is posted. Messages without an `id` are left to other listeners. */
export type Numbered<Message> = Message & { readonly id: number };

export function requestThread<Request, Reply>(start: () => Worker): ThreadRequest<Request, Reply> {
  const waiting = new Map<number, { resolve(reply: Reply): void; reject(reason: Error): void }>();
  let thread: Worker | undefined;
  let lastId = 0;
  let failure: Error | null = null;
  const fail = (reason: Error): void => {
    failure ??= reason;
    for (const { reject } of waiting.values()) reject(failure);
    waiting.clear();
  };
  const receive = (reply: Numbered<Reply>): void => {
    waiting.get(reply.id)?.resolve(reply);
    waiting.delete(reply.id);
    if (waiting.size === 0) thread?.unref();
  };
  return (request, transfer = []) =>
    new Promise((resolve, reject) => {
      if (failure) return reject(failure);
      thread ??= start()
        .on('message', receive)
        .on('error', fail)
        .on('exit', () => fail(new Error('the data loader thread has exited')));
      lastId += 1;
      thread.postMessage({ ...request, id: lastId }, transfer);
      waiting.set(lastId, { resolve, reject });
      thread.ref();
    });
}
