// Explains S3 error responses and suggests fixes. The body may quote the request, so only its redacted message is shown.

import { type ErrorResponse, type Refusal, readErrorResponse } from '@thaw/common/network/refusal.ts';
import { findText, parseXml } from '@thaw/common/text/xml.ts';

export interface S3Request {
  readonly bucket: string;
  readonly region: string;
  /** Why there are no credentials; null if there are some. */
  readonly anonymousBecause: string | null;
  /** The permissions that a write or a deletion needs; absent for a read. */
  readonly permissions?: string | undefined;
}

/** The bucket's actual region, if the response is a region redirect; otherwise null. */
export async function regionIn(response: Response): Promise<string | null> {
  if (!movedStatus.has(response.status)) return null;
  const region = reportedRegion(response, (await readErrorResponse(response)).body) ?? '';
  return /^[a-z0-9-]{1,64}$/.test(region) ? region : null;
}

/** Statuses of responses that may name another region. */
const movedStatus = new Set([301, 307, 400]);

function reportedRegion({ headers }: Response, body: string): string | undefined {
  return headers.get('x-amz-bucket-region') ?? findText(parseXml(body), 'Region')?.match(/^[a-z0-9-]{1,64}$/)?.[0];
}

export function s3Refusal(response: Response, { refusal, code, body }: ErrorResponse, request: S3Request): Refusal {
  const { status } = response;
  const statusMessage = refusal.reason;
  const region = reportedRegion(response, body);
  const isElsewhere = region !== undefined && region !== request.region;
  if (isElsewhere && (movedCodes.has(code) || status === 301 || status === 307)) {
    return final(
      `the bucket ${request.bucket} is in the region ${region}; expected AWS_REGION=${region}, found ${request.region}`,
    );
  }
  const clock = response.headers.get('date') ?? 'unknown';
  if (refusal.isRetryable) return refusal;
  if (/\bkms:|\bKMS\b|customer master key/.test(statusMessage)) return final(`${statusMessage}: ${kmsRemedy(request)}`);
  // The server names the missing permission or the denying policy, so guesses would mislead.
  if (request.anonymousBecause === null && /not authorized to perform|explicit deny/.test(statusMessage))
    return refusal;
  const meaning = meanings(request, clock)[code];
  if (meaning !== undefined) return final(`${statusMessage}: ${meaning}`);
  if (status === 403) return final(`${statusMessage}: ${denied(request)}`);
  return refusal;
}

function kmsRemedy({ permissions }: S3Request): string {
  const actions = permissions === undefined ? 'kms:Decrypt' : 'kms:GenerateDataKey and kms:Decrypt';
  return `the object is encrypted with a KMS key; the key must be enabled, and the credentials need ${actions} on it`;
}

/** Error codes of S3 for a bucket that is in another region. */
const movedCodes = new Set([
  'PermanentRedirect',
  'TemporaryRedirect',
  'AuthorizationHeaderMalformed',
  'IllegalLocationConstraintException',
]);

function meanings(request: S3Request, serverClock: string): Readonly<Record<string, string>> {
  const { bucket, region } = request;
  return {
    NoSuchBucket: `there is no bucket ${bucket} at this endpoint`,
    NoSuchKey: `the bucket ${bucket} has no such key; expected s3://${bucket}/ followed by the full, case-sensitive key`,
    AccessDenied: denied(request),
    AllAccessDisabled: denied(request),
    InvalidAccessKeyId: 'AWS_ACCESS_KEY_ID is unknown at this endpoint',
    SignatureDoesNotMatch: `check that AWS_SECRET_ACCESS_KEY belongs to AWS_ACCESS_KEY_ID, and that AWS_REGION (${region}) is the bucket's`,
    ExpiredToken: 'the credentials have expired; renew AWS_SESSION_TOKEN and its keys',
    InvalidToken:
      'AWS_SESSION_TOKEN does not belong to AWS_ACCESS_KEY_ID; use the token and keys of one login, or unset the token',
    RequestTimeTooSkewed: `this machine's clock is more than 15 minutes off the server's (${serverClock}); synchronize it`,
    InvalidObjectState: 'the object is archived (Glacier); restore it first',
    PermanentRedirect: `the bucket ${bucket} is served by another endpoint; set its AWS_REGION or AWS_ENDPOINT_URL`,
  };
}

function denied({ bucket, anonymousBecause, permissions }: S3Request): string {
  if (permissions !== undefined)
    return `${anonymousBecause === null ? '' : `there are no credentials (${anonymousBecause}); configure them and `}grant ${permissions}`;
  return anonymousBecause !== null
    ? `the bucket ${bucket} is not public, and there are no credentials; configure them as for \`aws s3 cp\`: a profile, a role, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (${anonymousBecause})`
    : 'AWS_ACCESS_KEY_ID has no read access, or the object does not exist; ' +
        'grant s3:GetObject (and s3:ListBucket, to distinguish the two cases), and kms:Decrypt for SSE-KMS. ' +
        'A Requester Pays bucket of another account also denies access: copy the data to your own bucket with `aws s3 sync --request-payer requester`';
}

function final(reason: string): Refusal {
  return { reason, isRetryable: false };
}
