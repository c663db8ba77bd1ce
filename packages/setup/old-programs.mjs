// Removes compiled programs that nothing has used for a while.

import { readdirSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';

/**
 * Days to keep a programs folder after its last use. A run needs its original programs until it ends, and touches their
 * folder every hour.
 */
const daysKept = 7;

/** @param {string} directory @param {string[]} current names of the folders that stay, however old they are */
export function dropOldPrograms(directory, current) {
  const oldest = Date.now() - daysKept * 86_400_000;
  for (const name of readdirSync(directory)) {
    const folder = path.join(directory, name);
    if (!current.includes(name) && statSync(folder).mtimeMs < oldest) rmSync(folder, { recursive: true, force: true });
  }
}
