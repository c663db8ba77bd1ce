// The URL of a bucket. It depends on the region and the addressing style, which the server's errors may correct.

import { isIP } from 'node:net';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { readErrorResponse } from '@thaw/common/network/refusal.ts';
import { regionIn } from './s3-refusal.ts';

export interface BucketAddress {
  readonly bucket: string;
  readonly region: string;
  /** Without a trailing slash; undefined for AWS. */
  readonly endpoint: string | undefined;
  /** Whether the bucket's name is in the path or the host. `auto` is the path, until the server refuses that. */
  readonly style: 'path' | 'virtual' | 'auto';
}

/** Region of a bucket if the environment names none; AWS' tools have the same. */
const defaultRegion = 'us-east-1';
/** CoreWeave's endpoints, which accept no path-style requests. */
const virtualOnlyHosts = new Set(['cwobject.com', 'cwlota.com']);

/** Returns the address to try first. Throws SettingInvalid or NotSupported. */
export function firstAddress(bucket: string, environment: S3Environment): BucketAddress {
  const { region = defaultRegion, addressingStyle: style = 'auto' } = environment;
  if (!/^[a-z0-9-]+$/.test(region))
    throw invalidSetting('AWS_REGION', `found "${region}"; expected a region such as eu-west-1`);
  if (style !== 'auto' && style !== 'path' && style !== 'virtual')
    throw invalidSetting('AWS_S3_ADDRESSING_STYLE', `found "${style}"; expected auto, path or virtual`);
  if (environment.endpoint === undefined) {
    if (bucket.endsWith('--x-s3')) {
      const found = `s3://${bucket} is a directory bucket (S3 Express One Zone)`;
      throw new ThawError('NotSupported', `${found}; copy the data to a general purpose bucket with \`aws s3 cp\``);
    }
    // AWS certificates do not cover names with a dot.
    const isHostName = /^[a-z0-9][a-z0-9-]+$/.test(bucket);
    return { bucket, region, endpoint: undefined, style: isHostName && style !== 'path' ? 'virtual' : 'path' };
  }
  const endpoint = endpointUrl(environment.endpoint);
  const { hostname } = new URL(endpoint);
  if (isIP(hostname) !== 0 || hostname.startsWith('[')) return { bucket, region, endpoint, style: 'path' };
  return { bucket, region, endpoint, style: style === 'auto' && virtualOnlyHosts.has(hostname) ? 'virtual' : style };
}

export function bucketUrl({ bucket, region, endpoint, style }: BucketAddress): URL {
  const server = endpoint ?? `https://s3.${region}.${awsDomain(region)}`;
  return new URL(style === 'virtual' ? `${server.replace('//', `//${bucket}.`)}/` : `${server}/${bucket}/`);
}

export function mayBeCorrected({ endpoint, style }: BucketAddress): boolean {
  return endpoint === undefined || style === 'auto';
}

/** Returns the address that the response to a request for `used` asks for; null if it accepts that one. */
export async function correctedAddress(used: BucketAddress, response: Response): Promise<BucketAddress | null> {
  if (response.ok || !mayBeCorrected(used)) return null;
  if (used.endpoint === undefined) {
    const region = await regionIn(response.clone());
    return region === null || region === used.region ? null : { ...used, region };
  }
  const { refusal } = await readErrorResponse(response.clone());
  // A message may name the object, whose key can contain any words.
  const reason = refusal.reason.replace(/\S*\/.*/, '');
  return /path.?style|SecondLevelDomain|virtual.?host/i.test(reason) ? { ...used, style: 'virtual' } : null;
}

function endpointUrl(endpoint: string): string {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : null;
  const isPlain = url !== null && url.username === '' && url.password === '' && url.search === '' && url.hash === '';
  if (url && isPlain && /^https?:$/.test(url.protocol)) return url.href.replace(/\/+$/, '');
  const shown = isPlain ? `"${endpoint}"` : 'a URL that is invalid or has credentials or a query';
  throw invalidSetting('AWS_ENDPOINT_URL', `found ${shown}; expected http(s)://HOST`);
}

export function invalidSetting(variable: string, what: string): ThawError {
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
