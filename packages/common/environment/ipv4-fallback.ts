// Chooses the wildcard address to listen on. [::] is preferred, because it accepts IPv4 too and some clusters are
// IPv6-only.

import os from 'node:os';
import { addressOf, hostOf, portOf } from './address.ts';

/** Returns `listen` unchanged, except that [::] becomes 0.0.0.0 on a machine without IPv6. */
export function withIpv4Fallback(listen: string, interfaces = os.networkInterfaces()): string {
  if (hostOf(listen) !== '::') return listen;
  const hasIpv6 = Object.values(interfaces).some((found) => found?.some(({ family }) => family === 'IPv6'));
  return hasIpv6 ? listen : addressOf('0.0.0.0', portOf(listen));
}
