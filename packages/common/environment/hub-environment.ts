// Reads the Hugging Face Hub settings from huggingface_hub's environment variables. Values are validated later, and
// only if a job has an hf: source.

import os from 'node:os';
import path from 'node:path';

export interface HubEnvironment {
  /** URL of a mirror; undefined means huggingface.co. */
  readonly endpoint?: string | undefined;
  /** The user's token, for gated and private models. */
  readonly token?: string | undefined;
  /** The token file of `hf auth login`, read if no token variable is set. */
  readonly tokenFile?: string | undefined;
  /** Whether downloads from the Hub are disabled. */
  readonly isOffline?: boolean | undefined;
  /** huggingface_hub's model cache folder. */
  readonly clientCache?: string | undefined;
}

/** Reads the variables. Values are trimmed, and empty ones count as unset. Only main.ts passes `env`. */
export function hubEnvironment(env: NodeJS.ProcessEnv): HubEnvironment {
  const given = (...names: readonly string[]): string | undefined =>
    names.map((name) => env[name]?.trim()).find((value) => value);
  const folder = (location: string): string => location.replace(/^~(?=\/|$)/, os.homedir());
  const home = folder(given('HF_HOME') ?? path.join(given('XDG_CACHE_HOME') ?? '~/.cache', 'huggingface'));
  const isOn = (...names: readonly string[]): boolean => /^(1|on|yes|true)$/i.test(given(...names) ?? '');
  return {
    endpoint: given('HF_ENDPOINT'),
    token: given('HF_TOKEN', 'HUGGING_FACE_HUB_TOKEN'),
    tokenFile: isOn('HF_HUB_DISABLE_IMPLICIT_TOKEN')
      ? undefined
      : folder(given('HF_TOKEN_PATH') ?? path.join(home, 'token')),
    isOffline: isOn('HF_HUB_OFFLINE', 'TRANSFORMERS_OFFLINE'),
    clientCache: folder(given('HF_HUB_CACHE', 'HUGGINGFACE_HUB_CACHE') ?? path.join(home, 'hub')),
  };
}
