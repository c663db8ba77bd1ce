// A thread that reads cached rows and verifies their checksums while the compute thread is busy.

import { parentPort } from 'node:worker_threads';
import type { Numbered } from '../../data/request-thread.ts';
import { readPackRow } from './pack-file.ts';
import type { PackReply, PackRequest } from './pack-readers.ts';

parentPort?.on('message', ({ id, wanted, rowBytes }: Numbered<PackRequest>) => {
  const rows = wanted.map(({ file, sample, offset, checksum }) => {
    try {
      return readPackRow(file, sample, { offset, checksum: Buffer.from(checksum, 'hex') }, rowBytes);
    } catch {
      return null; // the compute thread reads the row again and reports the reason
    }
  });
  const buffers = rows.flatMap((row) => (row ? [row.buffer as ArrayBuffer] : []));
  parentPort?.postMessage({ id, rows } satisfies Numbered<PackReply>, buffers);
});
