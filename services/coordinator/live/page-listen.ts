// Reads the live page's listen address from THAW_PAGE_LISTEN. The page has no encryption or authentication, so it is
// restricted to the loopback interface unless the user opts out.

import { hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { listenAddress } from '@thaw/common/environment/http-listen.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

/** The address as host:port; port 0 takes a free one. Throws SettingInvalid or AccessDenied. */
export function pageListen({ THAW_PAGE_LISTEN: text, THAW_INSECURE_PLAINTEXT: allowed }: NodeJS.ProcessEnv): string {
  const listen = listenAddress('THAW_PAGE_LISTEN', text, '127.0.0.1:7003');
  if (isLoopback(hostOf(listen)) || allowed === '1') return listen;
  const found = `THAW_PAGE_LISTEN: found ${listen}, which exposes the page to the network without authentication`;
  throw new ThawError('AccessDenied', `${found}; expected a loopback address, or --insecure-plaintext`);
}
