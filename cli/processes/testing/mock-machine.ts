// Mocks the machine's CPU cores, memory and disk space for tests.

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import type { TestContext } from 'node:test';

export interface Machine {
  readonly processors?: number;
  /** The cgroup CPU limit in cores. Default: no limit. */
  readonly allowed?: number | undefined;
  readonly memoryBytes?: number;
  /** Free bytes of every disk, a multiple of 1000. */
  readonly freeBytes?: number;
  /** A path that is not writable, even by root. */
  readonly readOnly?: string;
}

/** Mocks the system calls until the test ends. */
export function mockMachine(context: TestContext, machine: Machine): void {
  const { processors = 8, allowed, memoryBytes = 64e9, freeBytes = 1e12, readOnly } = machine;
  const { mock } = context;
  const [{ readFileSync }, { access }] = [fs, fs.promises];
  const quota = `${allowed === undefined ? 'max' : allowed * 1000} 1000\n`;
  const mocks = [
    mock.method(os, 'availableParallelism', () => processors),
    mock.method(os, 'totalmem', () => memoryBytes),
    mock.method(process, 'constrainedMemory', () => 0),
    mock.method(fs, 'readFileSync', (...call: Parameters<typeof readFileSync>) =>
      String(call[0]).endsWith('/cpu.max') ? quota : readFileSync(...call),
    ),
    mock.method(fs.promises, 'statfs', async () => ({ bavail: freeBytes / 1000, bsize: 1000 })),
    mock.method(fs.promises, 'access', async (file: string, mode?: number) => {
      if (file !== readOnly || mode !== fs.constants.W_OK) return access(file, mode);
      throw Object.assign(new Error('permission denied'), { code: 'EACCES' });
    }),
  ];
  syncBuiltinESMExports();
  context.after(() => {
    for (const mocked of mocks) mocked.mock.restore();
    syncBuiltinESMExports();
  });
}
