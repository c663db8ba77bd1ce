// Sends one part of a resumable upload to Google Cloud Storage. The SDK's stream cannot repeat a part after it has failed.

import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { requestSeconds } from './bucket.ts';

interface UploadPart {
  readonly part: Uint8Array;
  readonly offset: number;
  readonly isLast: boolean;
}

/** The status with which the server asks for the next part. */
const incomplete = 308;

/** The session's URL needs no credentials. A part may be repeated, because the server ignores the bytes that it has. */
export async function uploadResumable(session: URL, { part, offset, isLast }: UploadPart): Promise<void> {
  const end = offset + part.length;
  const range = `bytes ${part.length > 0 ? `${offset}-${end - 1}` : '*'}/${isLast ? end : '*'}`;
  const signal = AbortSignal.timeout(1000 * requestSeconds(part.length));
  const init = { method: 'PUT', headers: { 'content-range': range }, body: part, redirect: 'manual', signal } as const;
  const response = await fetchExternal(session, init);
  const [{ status, statusText, headers }] = [response, await response.arrayBuffer()];
  if (status !== incomplete && !response.ok) throw Object.assign(new Error(statusText), { status });
  if (isLast ? !response.ok : headers.get('range') !== `bytes=0-${end - 1}`)
    throw new Error(`the server has stored only a part of ${end} bytes`);
}
