// The asynchronous counterpart of existsSync(), which Node.js lacks, and the same for a file's size.

import { access, stat } from 'node:fs/promises';

export function pathExists(location: string): Promise<boolean> {
  return access(location).then(
    () => true,
    () => false,
  );
}

/** The size of a regular file; null if there is none. */
export async function fileSize(file: string): Promise<number | null> {
  const found = await stat(file).catch(() => null);
  return found?.isFile() ? found.size : null;
}
