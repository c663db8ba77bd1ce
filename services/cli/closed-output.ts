// Handles write errors on stdout and stderr. A closed pipe (`thaw … | head`) is not a failure: the command finishes
// without further output and keeps its exit status. Any other write error is fatal.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export function ignoreBrokenPipe(output: NodeJS.WriteStream, fail: (error: ThawError) => void): void {
  output.on('error', (cause: NodeJS.ErrnoException) => {
    if (cause.code === 'EPIPE') return;
    fail(new ThawError('StorageFailed', `the output could not be written: ${cause.message}`, { cause }));
  });
}
