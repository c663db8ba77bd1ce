// Checks that Thaw runs on this version of Node.

import { SetupError } from './run.mjs';

/** @param {string} version */
export function checkNode(version) {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major > 20 || (major === 20 && minor >= 19)) return;
  throw new SetupError(`found Node ${version}; Thaw needs 20.19 or newer (nodejs.org has it)`);
}
