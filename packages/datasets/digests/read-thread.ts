// A worker thread that reads files. The work is I/O-bound, so several threads run at once.

import { parentPort } from 'node:worker_threads';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ReadFiles, type ReadRequest, readFiles } from './file-stamps.ts';

export type ReadReply = ReadFiles | { readonly code: string; readonly message: string };

parentPort?.on('message', (request: ReadRequest) => {
  try {
    const read = readFiles(request);
    parentPort?.postMessage(read, [read.stamps.buffer as ArrayBuffer, read.digests.buffer as ArrayBuffer]);
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    parentPort?.postMessage({ code, message } satisfies ReadReply);
  }
});
