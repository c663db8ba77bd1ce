// The Hugging Face hub, or a mirror of it, as a server of files: adds the account's token to requests and explains
// refusals.

import { readFile } from 'node:fs/promises';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { requireSecret } from '@thaw/common/network/header-text.ts';
import { type Refusal, refusalOf } from '@thaw/common/network/refusal.ts';
import type { FileServer } from '../file-server.ts';
import { webServer } from '../web-server.ts';
import type { HubName } from './hub-name.ts';

export interface Hub extends FileServer {
  /** URL of the Hub, without a trailing slash. */
  readonly endpoint: string;
  /** True if requests are disabled (HF_HUB_OFFLINE). */
  readonly isOffline: boolean;
}

const publicEndpoint = 'https://huggingface.co';

const offline: Refusal = { reason: 'HF_HUB_OFFLINE is set, which disables downloads', isRetryable: false };

/** Opens the hub for one model. Throws SettingInvalid for an invalid endpoint or token. */
export async function openHub(name: HubName, environment: HubEnvironment = {}): Promise<Hub> {
  const { endpoint = publicEndpoint, isOffline = false } = environment;
  requireEndpoint(endpoint);
  let account = isOffline ? null : await hubAccount(environment);
  let refusedLogin: HubAccount | null = null;
  const requestAs = (who: HubAccount | null, ...[url, headers, signal]: Parameters<FileServer['request']>) =>
    webServer.request(url, who ? { ...headers, authorization: `Bearer ${who.token}` } : headers, signal);
  return {
    ...webServer,
    endpoint: endpoint.replace(/\/+$/, ''),
    isOffline,
    async request(...requestArguments) {
      if (isOffline) return offline;
      const response = await requestAs(account, ...requestArguments);
      if (!account?.isOfLogin || !(response instanceof Response) || !isTokenRejected(response)) return response;
      await response.body?.cancel();
      refusedLogin = account;
      account = null;
      return requestAs(null, ...requestArguments);
    },
    async refusal(response) {
      const refusal = explainRefusal(response, name, account);
      if (refusedLogin === null || refusal.isRetryable) return refusal;
      return { ...refusal, reason: `${refusal.reason}. The Hub rejected the token from ${refusedLogin.from}` };
    },
  };
}

function requireEndpoint(endpoint: string): void {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : null;
  const hasExtraParts = url !== null && `${url.username}${url.password}${url.search}${url.hash}` !== '';
  if (url && /^https?:$/.test(url.protocol) && !hasExtraParts) return;
  // The URL may contain a password, so the message does not quote it.
  const found = url === null ? 'an invalid URL' : `${url.protocol}//…`;
  const expected = 'expected https://HOST, without credentials or a query';
  throw new ThawError('SettingInvalid', `HF_ENDPOINT: found ${found}; ${expected}`);
}

/** Whether the hub refused the token itself; it does that for public models too. */
function isTokenRejected({ status, headers }: Response): boolean {
  return status === 401 && /invalid credentials|token.*(expired|invalid)/i.test(headers.get('x-error-message') ?? '');
}

/** Explains an error response. The Hub also returns 401 for a nonexistent model, to hide private ones. */
function explainRefusal(response: Response, { repository, revision }: HubName, account: HubAccount | null): Refusal {
  const { status, statusText, headers } = response;
  const code = headers.get('x-error-code');
  const final = (reason: string): Refusal => ({ reason, isRetryable: false });
  if (account && isTokenRejected(response)) {
    return final(`the Hub rejected ${account.from}, which may have expired; use a valid token, or none`);
  }
  if (code === 'GatedRepo') {
    return final(
      account
        ? `${repository} is gated, and the account of ${account.from} has no access; accept the terms on the model's page`
        : `${repository} is gated; accept the terms on the model's page, then set HF_TOKEN or run \`hf auth login\``,
    );
  }
  if (code === 'RevisionNotFound') return final(noRevision(repository, revision));
  if (code === 'RepoNotFound' || status === 401 || status === 404) {
    return final(
      account
        ? `model ${repository} does not exist, or the account of ${account.from} has no access; check OWNER/NAME`
        : `model ${repository} does not exist or is private; check OWNER/NAME, or set HF_TOKEN to a token with access`,
    );
  }
  if (status === 403) {
    return final(`the Hub denied access to ${repository}; check OWNER/NAME, or set HF_TOKEN to a token with access`);
  }
  return refusalOf(response, `the Hub returned ${status} ${statusText}`.trim());
}

export function noRevision(repository: string, revision: string): string {
  return `${repository} has no revision "${revision}"; expected a branch, a tag or a commit, such as main`;
}

interface HubAccount {
  readonly token: string;
  /** Where the token comes from, for messages. */
  readonly from: string;
  /** True if the token comes from `hf auth login`. If the Hub rejects it, public models are downloaded anonymously. */
  readonly isOfLogin: boolean;
}

/**
 * Returns the account of HF_TOKEN, or else that of `hf auth login`; null if there is none. Throws SettingInvalid for a
 * token that cannot be sent.
 */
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
