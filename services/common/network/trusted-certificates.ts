// The CA certificates trusted for external servers: Node's own, plus the files named in the environment, such as the CA
// of a TLS-intercepting corporate proxy.

import { readFile } from 'node:fs/promises';
import { rootCertificates } from 'node:tls';
import type { NetworkEnvironment } from './network-environment.ts';

export interface TrustedCertificates {
  /** CA certificates as PEM; null means Node's defaults. */
  readonly authorities: readonly string[] | null;
  /**
   * Variables whose file is unusable, each with the reason. They are skipped, because they may be left over from
   * another tool.
   */
  readonly unread: readonly string[];
}

export async function trustedCertificates({
  certificateFiles,
}: Pick<NetworkEnvironment, 'certificateFiles'>): Promise<TrustedCertificates> {
  if (certificateFiles.every(([variable]) => variable === 'NODE_EXTRA_CA_CERTS')) {
    return { authorities: null, unread: [] };
  }
  const [found, unread]: [Set<string>, string[]] = [new Set(), []];
  for (const [variable, file] of certificateFiles) {
    const read = await readCertificates(file);
    if ('text' in read) found.add(read.text);
    else unread.push(`${variable} names ${file}, which ${read.fault}`);
  }
  return { authorities: found.size === 0 ? null : [...rootCertificates, ...found], unread };
}

async function readCertificates(file: string): Promise<{ readonly text: string } | { readonly fault: string }> {
  try {
    const text = await readFile(file, 'utf8');
    return /-----BEGIN (TRUSTED )?CERTIFICATE-----/.test(text) ? { text } : { fault: 'contains no certificate' };
  } catch (thrown) {
    return { fault: `cannot be read (${(thrown as NodeJS.ErrnoException).code})` };
  }
}
