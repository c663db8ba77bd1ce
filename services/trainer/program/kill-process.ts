// Ends a hung trainer from its comms thread. process.exit(), signal handlers and process.stderr all need the main thread.

import { writeSync } from 'node:fs';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { loadKoffi } from '@thaw/engine/load-koffi.ts';
import { exitStatus } from './exit-status.ts';

export function killProcess({ code, message }: ThawError): void {
  try {
    writeSync(2, `error [${code}] ${message}\n`);
  } finally {
    process.kill(process.pid, 'SIGKILL');
    // PID 1 of a container ignores its own SIGKILL.
    const koffi = loadKoffi();
    koffi.load(null).func('void _exit(int)')(exitStatus.failed);
  }
}
