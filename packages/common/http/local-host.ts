// Protects loopback servers against DNS rebinding by checking the Host header, in which a foreign web page sends its
// own domain name.

import { isLoopback } from '../environment/address.ts';

/** The reason to reject a request with this Host header, or null. */
export function foreignHost(host: string | undefined): string | null {
  if (isLoopback(namedHost(host))) return null;
  const expected = 'expected localhost or a loopback address, because this server accepts only local requests';
  return `found the host ${host ?? '(none)'}; ${expected}`;
}

/** The host without port and brackets; empty where there is none. */
function namedHost(host = ''): string {
  const address = `http://${host}`;
  return URL.canParse(address) ? new URL(address).hostname.replace(/^\[|\]$/g, '') : '';
}
