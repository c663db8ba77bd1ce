// Reads one role's files from a folder created by `thaw certs`: the CA certificate, the role's certificate and its key.
// A machine needs only these three files.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '../errors/thaw-error.ts';
import type { Role } from './role.ts';

/** One role's certificates as PEM, as TLS takes them. */
export interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface CertificateFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export function certificateFiles(folder: string, role: Role | 'ca'): CertificateFiles {
  const file = (name: string): string => path.join(folder, `${name}.pem`);
  return { ca: file('ca'), cert: file(role), key: file(`${role}-key`) };
}

/** Reads a role's certificates; null without a folder. Throws SetupMissing, naming the missing file. */
export async function readCertificates(folder: string | null, role: Role): Promise<Certificates | null> {
  if (folder === null) return null;
  const files = certificateFiles(folder, role);
  const [ca, cert, key] = await Promise.all([read(files.ca, role), read(files.cert, role), read(files.key, role)]);
  return { ca, cert, key };
}

async function read(file: string, role: Role): Promise<string> {
  return readFile(file, 'utf8').catch((cause: NodeJS.ErrnoException) => {
    const found = cause.code === 'ENOENT' ? 'there is no such file' : cause.message;
    const expected = `expected the ${role}'s files from a folder created by \`thaw certs\``;
    throw new ThawError('SetupMissing', `${file}: ${found}; ${expected}`, { cause });
  });
}
