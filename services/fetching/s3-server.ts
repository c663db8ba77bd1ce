// An S3 client. Requests are signed (AWS Signature Version 4) if there are credentials, and anonymous otherwise. A
// request to an AWS bucket in another region is retried there. Secret keys never appear in URLs, messages or files.

import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { requireSecret } from '@thaw/common/network/header-text.ts';
import { readErrorResponse } from '@thaw/common/network/refusal.ts';
import { retryRequest, ServerBusy } from '@thaw/common/network/retry-request.ts';
import { AwsV4Signer } from 'aws4fetch';
import type { FileServer } from './file-server.ts';
import { type FindKeys, type FoundKeys, keyFinder, type S3Keys } from './s3-keys.ts';
import { regionIn, s3Refusal } from './s3-refusal.ts';

/** Region of a bucket if the environment names none; AWS' tools have the same. */
const defaultRegion = 'us-east-1';

export interface S3Bucket {
  readonly name: string;
  /** URL of the bucket, ending with a slash. Object keys are appended to it. */
  readonly url: URL;
  readonly server: S3Server;
}

export interface S3Server extends FileServer {
  /** A presigned URL for writing the object, valid for `seconds`. */
  writable(url: URL, seconds: number): Promise<URL>;
}

/** Opens a bucket. Throws SettingInvalid for settings in the environment that are invalid. */
export function s3Bucket(name: string, environment: S3Environment): S3Bucket {
  const { region = defaultRegion, endpoint, variables, outages } = environment;
  if (!/^[a-z0-9-]+$/.test(region))
    throw invalidSetting('AWS_REGION', `found "${region}"; expected a region such as eu-west-1`);
  const keys = keysOf(environment);
  const canRenew = variables !== undefined && !keys;
  const find = canRenew ? keyFinder(variables) : async () => (keys ? { keys } : noCredentials);
  const url = bucketUrl(name, region, endpoint);
  return {
    name,
    url,
    server: serverOf({ bucket: name, region, find, canRenew, outages, url, isAws: endpoint === undefined }),
  };
}

const noCredentials: FoundKeys = { keys: null, reason: 'AWS_ACCESS_KEY_ID is not set' };

/**
 * URL of a bucket: path-style for a custom endpoint, and virtual-hosted-style on AWS, unless the name contains a dot,
 * which AWS certificates do not cover.
 */
function bucketUrl(name: string, region: string, endpoint: string | undefined): URL {
  if (endpoint !== undefined) return new URL(`${endpointUrl(endpoint)}/${name}/`);
  const host = `s3.${region}.${awsDomain(region)}`;
  const isHostName = /^[a-z0-9][a-z0-9-]+$/.test(name);
  return new URL(isHostName ? `https://${name}.${host}/` : `https://${host}/${name}/`);
}

function endpointUrl(endpoint: string): string {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : null;
  const isPlain = url !== null && url.username === '' && url.password === '' && url.search === '' && url.hash === '';
  if (url && isPlain && /^https?:$/.test(url.protocol)) return url.href.replace(/\/+$/, '');
  const shown = isPlain ? `"${endpoint}"` : 'a URL that is invalid or has credentials or a query';
  throw invalidSetting('AWS_ENDPOINT_URL', `found ${shown}; expected http(s)://HOST`);
}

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
  readonly bucket: string;
  /** Region where the bucket is looked for first. */
  readonly region: string;
  readonly find: FindKeys;
  /** False for keys from environment variables, which cannot change. */
  readonly canRenew: boolean;
  readonly outages: S3Environment['outages'];
  /** URL of the bucket in that region. */
  readonly url: URL;
  readonly isAws: boolean;
}

function serverOf(connection: BucketConnection): S3Server {
  const { bucket, region: initialRegion, find, canRenew, outages, url: firstUrl, isAws } = connection;
  const retryPolicy = {
    patience: () => (outages?.isEndpointConfirmed ? outages.patience : undefined),
    timing: outages?.timing,
  };
  let region = initialRegion;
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
    anonymousBecause = found.keys ? null : found.reason;
    return found;
  };
  const requestInRegion: FileServer['request'] = async (url, headers, signal) => {
    const found = await currentKeys();
    const there = region === initialRegion ? url : inRegion(url);
    const signed = found.keys ? await signature(there, region, found.keys) : {};
    try {
      const response = await fetchExternal(there, { headers: { ...headers, ...signed }, signal, redirect: 'manual' });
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
  const inRegion = (url: URL): URL =>
    new URL(bucketUrl(bucket, region, undefined).href + url.href.slice(firstUrl.href.length));
  /** A trainer takes the refusal of an unsigned URL as final, so this waits for a credential service that is down. */
  const signingKeys = async (url: URL): Promise<FoundKeys> => {
    const found = await currentKeys();
    if (found.keys || !found.isTransient || isPublic) return found;
    const response = (await requestInRegion(url, { range: 'bytes=0-0' }, AbortSignal.timeout(60_000))) as Response;
    await response.body?.cancel();
    if (response.ok || response.status === 404) return found;
    isStale = true;
    throw new ServerBusy({ reason: found.reason, isRetryable: true });
  };
  const urlFor = async (method: Signing['method'], url: URL, seconds: number): Promise<URL> => {
    const { keys } = await retryRequest(() => signingKeys(url), { ...retryPolicy, shown: `s3://${bucket}` });
    const there = region === initialRegion ? url : inRegion(url);
    return keys ? presignedUrl(there, { method, region, keys, seconds }) : there;
  };
  return {
    ifSame: 'if-match',
    retryPolicy,
    get remark() {
      return anonymousBecause === null ? '' : `requested without credentials: ${anonymousBecause}`;
    },
    async request(url, headers, signal) {
      const response = await requestInRegion(url, headers, signal);
      const bucketRegion = isAws && response instanceof Response ? await regionIn(response.clone()) : null;
      if (bucketRegion === null || bucketRegion === region) return response;
      region = bucketRegion;
      return requestInRegion(url, headers, signal);
    },
    readable: (url, seconds) => urlFor('GET', url, seconds),
    writable: (url, seconds) => urlFor('PUT', url, seconds),
    async refusal(response) {
      const error = await readErrorResponse(response);
      // A proxy also returns 503 for a host that does not exist, but without an S3 error code.
      if (outages && error.refusal.isRetryable && error.code !== '') outages.isEndpointConfirmed = true;
      const refusal = s3Refusal(response, error, { bucket, region, anonymousBecause });
      const needsKeys = (error.isExpired && canRenew) || (response.status === 403 && lackedKeys.has(response));
      isStale ||= needsKeys;
      return needsKeys ? { ...refusal, isRetryable: true } : refusal;
    },
  };
}

interface Signing {
  readonly method: 'GET' | 'PUT';
  readonly region: string;
  readonly keys: S3Keys;
  /** How long the URL is valid. */
  readonly seconds: number;
}

/** A presigned URL for one method. */
async function presignedUrl(url: URL, { method, region, keys, seconds }: Signing): Promise<URL> {
  const limited = new URL(url);
  limited.searchParams.set('X-Amz-Expires', String(seconds));
  const { sessionToken, ...pair } = keys;
  const token = sessionToken === undefined ? {} : { sessionToken };
  const signer = new AwsV4Signer({
    method,
    url: limited.href,
    ...pair,
    ...token,
    service: 's3',
    region,
    signQuery: true,
  });
  return (await signer.sign()).url;
}

/** Headers that sign a request. Only the URL is signed, because a proxy may change other headers. */
async function signature(url: URL, region: string, keys: S3Keys): Promise<Record<string, string>> {
  const { accessKeyId, secretAccessKey, sessionToken } = keys;
  const signer = new AwsV4Signer({
    url: url.href,
    accessKeyId,
    secretAccessKey,
    ...(sessionToken !== undefined && { sessionToken }),
    service: 's3',
    region,
  });
  const { headers } = await signer.sign();
  return Object.fromEntries(headers as unknown as Iterable<[string, string]>);
}

function invalidSetting(variable: string, what: string): ThawError {
  return new ThawError('SettingInvalid', `${variable}: ${what}`);
}

const domains: readonly (readonly [regions: RegExp, domain: string])[] = [
  [/^cn-/, 'amazonaws.com.cn'],
  [/^eusc-/, 'amazonaws.eu'],
  [/^us-iso-/, 'c2s.ic.gov'],
  [/^us-isob-/, 'sc2s.sgov.gov'],
  [/^eu-isoe-/, 'cloud.adc-e.uk'],
  [/^us-isof-/, 'csp.hci.ic.gov'],
];

/** Maps an AWS region to its partition's domain. The table matches the AWS SDK's. */
function awsDomain(region: string): string {
  return domains.find(([regions]) => regions.test(region))?.[1] ?? 'amazonaws.com';
}
