// The asynchronous counterpart of existsSync(), which Node.js lacks.

import { access } from 'node:fs/promises';

export function pathExists(location: string): Promise<boolean> {
  return access(location).then(
    () => true,
    () => false,
  );
}
