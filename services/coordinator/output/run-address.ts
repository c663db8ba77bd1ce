// Records the coordinator's address in the output folder, for commands that control a running job. A killed coordinator
// leaves the file behind, so readers must verify which job responds.

import { readFile, rm } from 'node:fs/promises';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';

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
export async function readRunAddress(out: string): Promise<RunAddress | null> {
  const file = resultFiles(out).coordinator;
  const text = await readFile(file, 'utf8').catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code === 'ENOENT' || thrown.code === 'ENOTDIR') return null;
    throw storageFailed(thrown, file, 'looking for the run in the output folder');
  });
  if (text === null) return null;
  const found = JSON.parse(text) as RunAddress;
  if (found.version === addressVersion) return found;
  throw new ThawError(
    'VersionUnknown',
    `${file} has version ${found.version}; this Thaw supports version ${addressVersion}`,
  );
}

/** Removes the address that this process has written; another coordinator may have taken the folder since. */
export async function removeRunAddress(out: string, pid: number): Promise<void> {
  const found = await readRunAddress(out);
  if (found?.pid === pid) await rm(resultFiles(out).coordinator, { force: true });
}
