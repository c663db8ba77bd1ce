// Checks for the components that setup installs, without loading them. If one is missing, tests are skipped with a
// warning, or fail in CI.

import { fetchedLibrary, natsServerPath } from '../../packages/setup/locations.mjs';

/** Returns the reason to skip end-to-end tests, or false. */
export async function skipWithoutEngine(): Promise<false | string> {
  const engine = fetchedLibrary(process.env);
  return skipWithout([...(engine === null ? ['the TensorFlow engine'] : []), ...missingBroker()]);
}

/** The same for runs on another engine than TensorFlow. */
export function skipWithoutNatsServer(): false | string {
  return skipWithout(missingBroker());
}

function missingBroker(): string[] {
  return natsServerPath(process.env) ? [] : ['nats-server'];
}

function skipWithout(missing: readonly string[]): false | string {
  if (missing.length === 0) return false;
  const reason = `${missing.join(' and ')} not set up: run node scripts/setup.mjs`;
  if (process.env.CI) throw new Error(reason);
  console.error(`\nNOT TESTED end to end: ${reason}\n`);
  return reason;
}
