// Requests files from web servers. Each redirect is validated before it is followed, and credentials are sent only to
// the original host.

import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { type Refusal, refusalOf } from '@thaw/common/network/refusal.ts';
import type { FileServer } from './file-server.ts';
import { redirectTarget } from './redirect.ts';

const redirectsMax = 10;
const redirects = new Set([301, 302, 303, 307, 308]);

export const webServer: FileServer = {
  ifSame: 'if-range',
  remark: '',
  request,
  readable: async (url) => url,
  refusal: async (response) =>
    refusalOf(response, `the server returned ${response.status} ${response.statusText}`.trim()),
};

async function request(
  url: URL,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<Response | Refusal> {
  let currentUrl = url;
  const { authorization: _authorization, ...forOthers } = headers;
  for (let redirectCount = 0; redirectCount <= redirectsMax; redirectCount++) {
    const response = await fetchExternal(currentUrl, {
      headers: currentUrl.origin === url.origin ? headers : forOthers,
      signal,
      redirect: 'manual',
    });
    const location = response.headers.get('location');
    if (!redirects.has(response.status) || location === null) return response;
    await response.body?.cancel();
    const next = await redirectTarget(currentUrl, location);
    if (!(next instanceof URL)) return next;
    currentUrl = next;
  }
  return { reason: `too many redirects (${redirectsMax})`, isRetryable: false };
}
