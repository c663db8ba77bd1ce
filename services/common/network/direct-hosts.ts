// Matches the IP addresses and CIDR ranges in NO_PROXY: `10.0.0.0/8`, `192.168.1.5`, `fd00::/8`. undici matches host
// names, domains and ports, but not ranges. As in curl, host names are not resolved for this.

import { BlockList, isIP } from 'node:net';

/**
 * Returns a predicate for URLs that bypass the proxy. `noProxy` is comma- or space-separated; host names are ignored.
 */
export function directHosts(noProxy: string): (url: URL) => boolean {
  const addresses = new BlockList();
  for (const entry of noProxy.split(/[,\s]+/)) {
    const [, address = '', bits] = /^\[?([^\]/]+)\]?(?:\/(\d{1,3}))?$/.exec(entry) ?? [];
    const family = familyOf(address);
    const bitsMax = family === 'ipv6' ? 128 : 32;
    if (family !== null && Number(bits ?? 0) <= bitsMax) {
      addresses.addSubnet(address, bits === undefined ? bitsMax : Number(bits), family);
    }
  }
  return ({ hostname }) => {
    const host = hostname.replace(/^\[|\]$/g, '');
    const family = familyOf(host);
    return family !== null && addresses.check(host, family);
  };
}

function familyOf(address: string): 'ipv4' | 'ipv6' | null {
  const version = isIP(address);
  return version === 0 ? null : version === 6 ? 'ipv6' : 'ipv4';
}
