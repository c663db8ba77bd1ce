// Reads rows of pack files in threads. The threads use the caller's file descriptors; if one is closed or reused in the
// meantime, the row fails its checksum.

import { programFile } from '@thaw/common/system/program-file.ts';
import { startThread } from '@thaw/common/system/start-thread.ts';
import { requestThread } from '../../data/request-thread.ts';

interface WantedRow {
  readonly file: number;
  readonly sample: string;
  readonly offset: number;
  /** In hex, because posting a Buffer would copy the whole index that it is a view of. */
  readonly checksum: string;
}

export interface PackRequest {
  readonly wanted: readonly WantedRow[];
  readonly rowBytes: number;
}

export interface PackReply {
  /** Rows in the requested order; null for a row that was not read. */
  readonly rows: readonly (Uint8Array | null)[];
}

/** Never rejects: the caller reads the null rows itself. */
export type ReadPackRows = (request: PackRequest) => Promise<PackReply['rows']>;

const threadsMax = 8;
/** Smaller reads take less time than a round trip to a thread. */
const threadBytesMin = 256 * 1024;

export function packReaders(cores: number): ReadPackRows {
  const threads = Array.from({ length: Math.min(cores, threadsMax) }, () =>
    requestThread<PackRequest, PackReply>(() => startThread(programFile('packs'))),
  );
  return async ({ wanted, rowBytes }) => {
    const used = threads.slice(0, Math.min(wanted.length, Math.floor((wanted.length * rowBytes) / threadBytesMin)));
    const startOf = (part: number): number => Math.floor((part * wanted.length) / used.length);
    const reads = used.map((read, part) => read({ wanted: wanted.slice(startOf(part), startOf(part + 1)), rowBytes }));
    const rows = (await Promise.all(reads).catch(() => [])).flatMap((reply) => reply.rows);
    return wanted.map((_, i) => rows[i] ?? null);
  };
}
