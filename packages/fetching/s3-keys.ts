// Finds and renews S3 credentials with the AWS SDK's default provider chain (profiles, SSO, web identity, process,
// container, instance). The chain is loaded only if no keys are set in the environment.

import { readFile } from 'node:fs/promises';
import path from 'node:path';

export interface S3Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

export type FoundKeys =
  | { readonly keys: S3Keys }
  /** Why there are no credentials, without any secret. `isTransient` is set if a credential service may be down. */
  | { readonly keys: null; readonly reason: string; readonly isTransient?: true };

/** `isStale` discards the previous result, because the server has rejected it. */
export type FindKeys = (isStale?: boolean) => Promise<FoundKeys>;

type Provider = () => Promise<S3Keys>;

/** Timeout of one request to STS or SSO. The SDK's three attempts end before the S3 request counts as stalled. */
const loginMilliseconds = 5000;

/** Folder where the firmware describes the machine. */
const firmwareFolder = '/sys/class/dmi/id';

/**
 * Files whose content shows an EC2 instance. Nitro instances have the first two; those on Xen have only a version such
 * as `4.11.amazon`.
 */
const ec2Markers: readonly (readonly [file: string, sign: RegExp])[] = [
  ['sys_vendor', /^Amazon EC2/],
  ['board_asset_tag', /^i-[0-9a-f]{8,}$/],
  ['chassis_asset_tag', /^Amazon EC2/],
  ['bios_version', /amazon/i],
];

/** A closed port. The AWS SDK is pointed here, which overrides any profile. */
const closedEndpoint = 'http://127.0.0.1:1';

/**
 * Returns a credential provider. `variables` must be the process environment, which the SDK reads directly. A search
 * that finds nothing is repeated only once it is stale. A failed renewal throws, and is retried on the next call.
 */
export function keyFinder(variables: NodeJS.ProcessEnv): FindKeys {
  let opening: Promise<Provider> | null = null;
  let none: FoundKeys | null = null;
  let hadKeys = false;
  const search = async (): Promise<FoundKeys> => {
    opening ??= openProvider(variables);
    try {
      const { accessKeyId, secretAccessKey, sessionToken } = await (await opening)();
      hadKeys = true;
      return { keys: { accessKeyId, secretAccessKey, sessionToken } };
    } catch (thrown) {
      const profile = variables.AWS_PROFILE ? `AWS_PROFILE=${variables.AWS_PROFILE}: ` : '';
      const [reason = ''] = (thrown as Error).message.split('\n');
      if (hadKeys) throw new Error(`the credentials for S3 cannot be renewed: ${profile}${reason}`);
      none = {
        keys: null,
        reason: `${profile}${reason}`,
        ...(mayBeOutage(thrown, variables) && { isTransient: true }),
      };
      return none;
    }
  };
  let searching: Promise<FoundKeys> | null = null;
  return async (isStale = false) => {
    if (isStale) [opening, none] = [null, null];
    if (none) return none;
    searching ??= search().finally(() => {
      searching = null;
    });
    return searching;
  };
}

/** The SDK passes on the errors of STS, but treats a container or instance service that is down as not configured. */
function mayBeOutage(thrown: unknown, variables: NodeJS.ProcessEnv): boolean {
  const { name, $metadata } = thrown as Error & { readonly $metadata?: { readonly httpStatusCode?: number } };
  if (name !== 'CredentialsProviderError') return $metadata !== undefined && $metadata.httpStatusCode !== 403;
  const container = variables.AWS_CONTAINER_CREDENTIALS_FULL_URI || variables.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI;
  return Boolean(container) || variables.AWS_EC2_METADATA_DISABLED !== 'true';
}

async function openProvider(variables: NodeJS.ProcessEnv): Promise<Provider> {
  await limitInstanceRole(variables);
  const { defaultProvider } = await import('@aws-sdk/credential-provider-node');
  return defaultProvider({
    // Another program may have renewed the credentials file since the last search.
    ignoreCache: true,
    // By default, the SDK waits forever for a silent STS or SSO server, and every S3 request waits with it.
    clientConfig: { requestHandler: { requestTimeout: loginMilliseconds, throwOnRequestTimeout: true } },
  });
}

/**
 * Disables the AWS SDK's metadata requests outside EC2, by modifying `variables`, the environment that it reads.
 * Outside EC2, the request would only time out after a second or more.
 */
export async function limitInstanceRole(variables: NodeJS.ProcessEnv, firmware = firmwareFolder): Promise<void> {
  if (await mayQueryMetadata(variables, firmware)) return;
  variables.AWS_EC2_METADATA_DISABLED = 'true';
  variables.AWS_EC2_METADATA_SERVICE_ENDPOINT = closedEndpoint;
}

export async function mayQueryMetadata(variables: NodeJS.ProcessEnv, firmware: string): Promise<boolean> {
  const { AWS_EC2_METADATA_DISABLED: disabled = 'false', AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint } = variables;
  if (disabled !== '' && disabled.toLowerCase() !== 'false') return false;
  if (endpoint) return true;
  const found = await Promise.all(
    ec2Markers.map(async ([file, pattern]) => {
      // The kernel ends each of these files with a line break.
      const content = await readFile(path.join(firmware, file), 'utf8').catch(() => '');
      return pattern.test(content.trim());
    }),
  );
  return found.includes(true);
}
