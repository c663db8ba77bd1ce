// Finds and renews S3 credentials with the AWS SDK's default provider chain (profiles, SSO, web identity, process,
// container, instance). The SDK is loaded only if no keys are set in the environment.

import { setTimeout as delay } from 'node:timers/promises';
import { limitInstanceRole } from './instance-role.ts';

export interface S3Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

export type FoundKeys =
  | { readonly keys: S3Keys }
  /** Why there are no credentials. Never contains a secret. */
  | { readonly keys: null; readonly reason: string };

type Provider = () => Promise<S3Keys>;

/** Milliseconds to wait before each further try to renew credentials: a busy token service is back within a minute. */
const renewalPauses = [500, 1000, 2000, 4000, 8000, 16_000, 30_000];

/**
 * Returns a credential provider. `variables` must be the process environment, which the SDK reads directly. A search
 * that finds nothing is not repeated. A failed renewal throws, and is retried on the next call.
 */
export function keyFinder(variables: NodeJS.ProcessEnv): () => Promise<FoundKeys> {
  let opening: Promise<Provider> | null = null;
  let none: FoundKeys | null = null;
  let hadKeys = false;
  const search = async (): Promise<FoundKeys> => {
    opening ??= openProvider(variables);
    try {
      const provider = await opening;
      const { accessKeyId, secretAccessKey, sessionToken } = await (hadKeys ? renewWithRetries(provider) : provider());
      hadKeys = true;
      return { keys: { accessKeyId, secretAccessKey, sessionToken } };
    } catch (thrown) {
      const profile = variables.AWS_PROFILE ? `AWS_PROFILE=${variables.AWS_PROFILE}: ` : '';
      const [reason = ''] = (thrown as Error).message.split('\n');
      if (hadKeys) throw new Error(`the credentials for S3 cannot be renewed: ${profile}${reason}`);
      none = { keys: null, reason: `${profile}${reason}` };
      return none;
    }
  };
  let searching: Promise<FoundKeys> | null = null;
  return async () => {
    if (none) return none;
    searching ??= search().finally(() => {
      searching = null;
    });
    return searching;
  };
}

async function renewWithRetries(provider: Provider): Promise<S3Keys> {
  for (const pause of renewalPauses) {
    try {
      return await provider();
    } catch {
      await delay(pause);
    }
  }
  return provider();
}

async function openProvider(variables: NodeJS.ProcessEnv): Promise<Provider> {
  await limitInstanceRole(variables);
  // The package would otherwise print which versions of Node it will stop supporting.
  variables.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED ??= 'true';
  const { defaultProvider } = await import('@aws-sdk/credential-provider-node');
  return defaultProvider();
}
