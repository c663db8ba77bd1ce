// Records the coordinator's address in the output folder, for commands that control a running job. A killed coordinator
// leaves the file behind, so readers must verify which job responds.

import { rm } from 'node:fs/promises';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { resultFiles } from '../result-files.ts';
import { readRecord } from '../run-files.ts';

const addressVersion = 1;

export interface RunAddress {
  readonly version: typeof addressVersion;
  /** Address of the gRPC server, as host:port. */
  readonly address: string;
  /** Address of the live page; absent if there is none. */
  readonly page?: string;
  /** Process id of the coordinator. */
  readonly pid: number;
  /** Uid of the job, which stays the same in a resumed run. */
  readonly uid: string;
  /** Folder of the certificates that clients need. Absent if the coordinator does not use TLS. */
  readonly certificates?: string;
}

/** Writes the address into the output folder. Throws StorageFailed. */
export async function writeRunAddress(out: string, where: Omit<RunAddress, 'version'>): Promise<void> {
  const versioned: RunAddress = { version: addressVersion, ...where };
  await writeJsonAtomic(resultFiles(out).coordinator, versioned, "recording the coordinator's address");
}

/** Reads the address; null if there is none. Throws StorageFailed or VersionUnknown. */
export function readRunAddress(out: string): Promise<RunAddress | null> {
  return readRecord(resultFiles(out).coordinator, addressVersion, 'looking for the run in the output folder');
}

/** Removes the address that this process has written; another coordinator may have taken the folder since. */
export async function removeRunAddress(out: string, pid: number): Promise<void> {
  const found = await readRunAddress(out);
  if (found?.pid === pid) await rm(resultFiles(out).coordinator, { force: true });
}
