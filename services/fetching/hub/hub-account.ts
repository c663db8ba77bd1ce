// Finds the account for requests to the hub: that of HF_TOKEN, or else the one that is logged in on this machine (`hf
// auth login`).

import { readFile } from 'node:fs/promises';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { requireSecret } from '@thaw/common/network/header-text.ts';

export interface HubAccount {
  readonly token: string;
  /** Where the token comes from, for messages. */
  readonly from: string;
  /** True if the token comes from `hf auth login`. If the Hub rejects it, public models are downloaded anonymously. */
  readonly isOfLogin: boolean;
}

/** The account to use; null if there is none. Throws SettingInvalid for a token that cannot be sent. */
export async function hubAccount({ token, tokenFile }: HubEnvironment): Promise<HubAccount | null> {
  if (token !== undefined) {
    requireSecret('HF_TOKEN', token);
    return { token, from: 'HF_TOKEN', isOfLogin: false };
  }
  const stored = tokenFile === undefined ? '' : await readFile(tokenFile, 'utf8').catch(() => '');
  if (stored.trim() === '') return null;
  requireSecret(`${tokenFile} (from \`hf auth login\`)`, stored.trim());
  return { token: stored.trim(), from: '`hf auth login`', isOfLogin: true };
}
