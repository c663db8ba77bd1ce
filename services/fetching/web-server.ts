// Requests files from web servers. Each redirect is validated before it is followed, and credentials are sent only to
// the original host.

import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { type FileServer, type Refusal, refusalOf } from './file-server.ts';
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
  let at = url;
  const { authorization: _own, ...forOthers } = headers;
  for (let taken = 0; taken <= redirectsMax; taken++) {
    const response = await fetchExternal(at, {
      headers: at.origin === url.origin ? headers : forOthers,
      signal,
      redirect: 'manual',
    });
    const location = response.headers.get('location');
    if (!redirects.has(response.status) || location === null) return response;
    await response.body?.cancel();
    const next = await redirectTarget(at, location);
    if (!(next instanceof URL)) return next;
    at = next;
  }
  return { reason: `too many redirects (${redirectsMax})`, isRetryable: false };
}
