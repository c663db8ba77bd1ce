// Sends the requests of an S3 bucket. They are signed if there are credentials, and anonymous otherwise. A request to the
// wrong region or host is retried at the right one. Secrets never appear in messages or files.

import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { requireSecret } from '@thaw/common/network/header-text.ts';
import { type Refusal, readErrorResponse, withBufferedBody } from '@thaw/common/network/refusal.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from '@thaw/common/network/request-retries.ts';
import type { BucketServer } from './bucket.ts';
import {
  type BucketAddress,
  bucketUrl,
  correctedAddress,
  firstAddress,
  invalidSetting,
  mayBeCorrected,
} from './s3-address.ts';
import { type FindKeys, type FoundKeys, keyFinder, type S3Keys } from './s3-keys.ts';
import { s3Refusal } from './s3-refusal.ts';
import { type HeaderValues, presignedUrl, signatureHeaders, type UnsignedRequest } from './s3-sdk.ts';

const probeMilliseconds = 60_000;

export interface S3Bucket {
  readonly name: string;
  /** URL of the bucket, ending with a slash. Object keys are appended to it. */
  readonly url: URL;
  readonly server: S3Server;
}

type RequestArguments = [url: URL, HeaderValues, AbortSignal, content?: Pick<UnsignedRequest, 'method' | 'body'>];

export interface S3Server extends BucketServer {
  request(...args: RequestArguments): Promise<Response>;
  /** `permissions` are those to advise if a write or a deletion was denied. */
  refusal(response: Response, permissions?: string): Promise<Refusal>;
}

/** Opens a bucket. Throws SettingInvalid for settings in the environment that are invalid, or NotSupported. */
export function s3Bucket(name: string, environment: S3Environment): S3Bucket {
  const { variables, outages } = environment;
  const first = firstAddress(name, environment);
  // The SDK would otherwise print which versions of Node it will stop supporting.
  if (variables) variables.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED ??= 'true';
  const keys = keysOf(environment);
  const canRenew = variables !== undefined && !keys;
  const find = canRenew ? keyFinder(variables) : async () => (keys ? { keys } : noCredentials);
  return { name, url: bucketUrl(first), server: serverOf({ first, find, canRenew, outages }) };
}

const noCredentials: FoundKeys = { keys: null, reason: 'AWS_ACCESS_KEY_ID is not set' };

/** The credentials in the environment; null if there are none. */
function keysOf({ accessKeyId, secretAccessKey, sessionToken }: S3Environment): S3Keys | null {
  if (accessKeyId !== undefined && secretAccessKey !== undefined) return { accessKeyId, secretAccessKey, sessionToken };
  if (accessKeyId === undefined && secretAccessKey === undefined) return null;
  const [missing, there] = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'];
  throw accessKeyId === undefined
    ? invalidSetting(missing as string, `not set, but ${there} is; expected both or neither`)
    : invalidSetting(there as string, `not set, but ${missing} is; expected both or neither`);
}

/** Refuses credentials that cannot be sent in a header, before an error of the signing code quotes them. */
function requireSendable(keys: S3Keys | null): void {
  if (keys === null) return;
  requireSecret('AWS_ACCESS_KEY_ID', keys.accessKeyId);
  requireSecret('AWS_SECRET_ACCESS_KEY', keys.secretAccessKey);
  requireSecret('AWS_SESSION_TOKEN', keys.sessionToken ?? '');
}

interface BucketConnection {
  /** The address that all requested URLs start with. */
  readonly first: BucketAddress;
  readonly find: FindKeys;
  /** False for keys from environment variables, which cannot change. */
  readonly canRenew: boolean;
  readonly outages: S3Environment['outages'];
}

function serverOf({ first, find, canRenew, outages }: BucketConnection): S3Server {
  const { bucket } = first;
  const retryPolicy = {
    deadline: () => (outages?.isEndpointConfirmed ? outages.deadline : undefined),
    timing: outages?.timing,
  };
  let address = first;
  let isAddressKnown = !mayBeCorrected(first);
  let secrets: string[] = [];
  let anonymousBecause: string | null = null;
  /** Whether the server has rejected the result of the latest search for credentials. */
  let isStale = false;
  /** Responses to requests that were anonymous only because a credential service had failed. */
  const lackedKeys = new WeakSet<Response>();
  let isPublic = false;
  const currentKeys = async (): Promise<FoundKeys> => {
    const finding = find(isStale);
    isStale = false;
    const found = await finding;
    requireSendable(found.keys);
    secrets = Object.values(found.keys ?? {}).filter((value) => typeof value === 'string');
    anonymousBecause = found.keys ? null : found.reason;
    return found;
  };
  const urlAt = (to: BucketAddress, url: URL): URL =>
    to === first ? url : new URL(bucketUrl(to).href + url.href.slice(bucketUrl(first).href.length));
  const send = async (to: BucketAddress, ...[url, headers, signal, content]: RequestArguments) => {
    const [{ region }, { method = 'GET', body = null } = {}] = [to, content];
    const found = await currentKeys();
    const there = urlAt(to, url);
    const signed = found.keys ? await signatureHeaders(there, headers, { method, region, keys: found.keys }) : {};
    try {
      const init = { method, headers: { ...headers, ...signed }, body, signal };
      const sent = await fetchExternal(there, { ...init, redirect: 'manual' });
      const response = sent.ok ? sent : await withBufferedBody(sent);
      if (outages && response.ok) outages.isEndpointConfirmed = true;
      if (!found.keys && response.ok) isPublic = true;
      if (!found.keys && found.isTransient) lackedKeys.add(response);
      return response;
    } catch (cause) {
      if (signal.aborted || cause instanceof ThawError) throw cause;
      const reason = (cause as Error).cause ?? cause; // `fetch` itself says "fetch failed"
      throw new Error(`${there.origin} cannot be reached (region ${region})`, { cause: reason });
    }
  };
  const request = async (...args: RequestArguments): Promise<Response> => {
    // A concurrent request may correct the address meanwhile.
    const used = address;
    const response = await send(used, ...args);
    const corrected = await correctedAddress(used, response);
    isAddressKnown ||= corrected !== null || response.ok;
    if (corrected === null) return response;
    address = corrected;
    return send(corrected, ...args);
  };
  const probe = async (url: URL): Promise<Response> => {
    const response = await request(url, { range: 'bytes=0-0' }, AbortSignal.timeout(probeMilliseconds));
    if (response.ok) await response.body?.cancel();
    return response;
  };
  let locating: Promise<void> | null = null;
  /** A presigned URL cannot be redirected, so the address must be right before the first signature. */
  const locate = async (url: URL): Promise<void> => {
    const attempt = async (): Promise<void> => {
      const response = await probe(url);
      const error = response.ok ? null : await readErrorResponse(response);
      if (error?.refusal.isRetryable) throw new ServerBusy(error.refusal);
      isAddressKnown = true;
    };
    try {
      await retry(attempt, requestRetries({ ...retryPolicy, shown: `s3://${bucket}` }));
    } catch (thrown) {
      // The user of the URL reports a server that stays unreachable.
      if (!(thrown instanceof RetriesExhausted)) throw thrown;
    } finally {
      locating = null;
    }
  };
  /** A trainer takes the refusal of an unsigned URL as final, so this waits for a credential service that is down. */
  const signingKeys = async (url: URL): Promise<FoundKeys> => {
    const found = await currentKeys();
    if (found.keys || !found.isTransient || isPublic) return found;
    const response = await probe(url);
    if (response.ok || response.status === 404) return found;
    isStale = true;
    throw new ServerBusy({ reason: found.reason, isRetryable: true });
  };
  const urlFor = async (method: 'GET' | 'PUT', url: URL, seconds: number): Promise<URL> => {
    if (!isAddressKnown) {
      locating ??= locate(url);
      await locating;
    }
    const { keys } = await retry(() => signingKeys(url), requestRetries({ ...retryPolicy, shown: `s3://${bucket}` }));
    const there = urlAt(address, url);
    return keys ? presignedUrl(there, seconds, { method, region: address.region, keys }) : there;
  };
  return {
    ifSame: 'if-match',
    retryPolicy,
    get remark() {
      return anonymousBecause === null ? '' : `requested without credentials: ${anonymousBecause}`;
    },
    request,
    readable: (url, seconds) => urlFor('GET', url, seconds),
    writable: (url, seconds) => urlFor('PUT', url, seconds),
    async refusal(response, permissions) {
      const error = await readErrorResponse(response, secrets);
      // A proxy also returns 503 for a host that does not exist, but without an S3 error code.
      if (outages && error.refusal.isRetryable && error.code !== '') outages.isEndpointConfirmed = true;
      const refusal = s3Refusal(response, error, { bucket, region: address.region, anonymousBecause, permissions });
      const needsKeys = (error.isExpired && canRenew) || (response.status === 403 && lackedKeys.has(response));
      isStale ||= needsKeys;
      return needsKeys ? { ...refusal, isRetryable: true } : refusal;
    },
  };
}
