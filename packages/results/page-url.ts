// The URL of a local run's live page. Its token is derived from the job's, which it does not reveal: a viewer cannot
// control the run.

import { createHmac } from 'node:crypto';

export function pageToken(jobToken: string): string {
  return createHmac('sha256', jobToken).update('live page').digest('base64url').slice(0, 22);
}

/** `address` is host:port. */
export function pageUrl(address: string, jobToken: string | null): string {
  return `http://${address}/${jobToken === null ? '' : `?token=${pageToken(jobToken)}`}`;
}
