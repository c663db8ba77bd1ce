// Writes the folder of `thaw certs`: creates missing certificates and keeps existing ones. Private keys are created
// with owner-only permissions.

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type KeyPair, makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import { certificateFiles } from '@thaw/common/certificates/read-certificates.ts';
import { type Role, roles } from '@thaw/common/certificates/role.ts';
import { messageOf, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { writeAtomicWith } from '@thaw/common/system/write-file.ts';
import { markOutputs } from '@thaw/results/output-marks.ts';

export interface CertificatesOptions {
  /** UID of the job that the roles are bound to, or null for any job. */
  readonly job: string | null;
  readonly days: number;
  /** Whether to replace existing role certificates. The certificate authority is kept. */
  readonly renew: boolean;
  readonly now: Date;
}

export interface WrittenCertificates {
  /** Certificates that were created or renewed. */
  readonly made: readonly (Role | 'ca')[];
  /** Existing certificates that were left unchanged. */
  readonly kept: readonly (Role | 'ca')[];
}

const authorityDays = 3650;
const secretMode = 0o600;
const publicMode = 0o644;

/**
 * Writes the certificates. Throws StorageFailed, or SetupMissing if only one of the CA's key and certificate exists.
 */
export async function writeCertificates(
  folder: string,
  { job, days, renew, now }: CertificatesOptions,
): Promise<WrittenCertificates> {
  try {
    await mkdir(folder, { recursive: true });
    const existing = await readAuthority(folder);
    const files = ['ca' as const, ...roles].flatMap((role) => Object.values(certificateFiles(folder, role)));
    if (!existing)
      await markOutputs(
        folder,
        files.map((file) => ({ kind: 'other', name: path.basename(file) })),
      );
    const authority = existing ?? (await makeAuthority({ from: now, days: authorityDays }));
    if (!existing) await writePair(folder, 'ca', authority);
    const created: (Role | 'ca')[] = existing ? [] : ['ca'];
    const preserved: (Role | 'ca')[] = existing ? ['ca'] : [];
    for (const role of roles) {
      const { cert, key } = certificateFiles(folder, role);
      const hasPair = (await pathExists(cert)) && (await pathExists(key));
      if (existing && hasPair && !renew) {
        preserved.push(role);
        continue;
      }
      await writePair(folder, role, await makeCertificate(authority, { role, job }, { from: now, days }));
      created.push(role);
    }
    return { made: created, kept: preserved };
  } catch (thrown) {
    if (thrown instanceof ThawError) throw thrown;
    throw new ThawError('StorageFailed', `${folder}: cannot create certificates: ${messageOf(thrown)}`, {
      cause: thrown,
    });
  }
}

/** Returns the folder's certificate authority, or null if it has none. */
async function readAuthority(folder: string): Promise<KeyPair | null> {
  const { cert, key } = certificateFiles(folder, 'ca');
  const [hasCert, hasKey] = [await pathExists(cert), await pathExists(key)];
  if (!hasCert && !hasKey) return null;
  if (hasCert && hasKey) return { cert: await readFile(cert, 'utf8'), key: await readFile(key, 'utf8') };
  const [present, missing] = hasCert ? [cert, key] : [key, cert];
  const message = `found ${present}, but no ${missing}; expected both to sign more certificates, or neither to start over`;
  throw new ThawError('SetupMissing', message);
}

async function writePair(folder: string, role: Role | 'ca', pair: KeyPair): Promise<void> {
  const files = certificateFiles(folder, role);
  await writeAtomically(files.key, pair.key, secretMode);
  await writeAtomically(files.cert, pair.cert, publicMode);
}

function writeAtomically(file: string, text: string, mode: number): Promise<void> {
  return writeAtomicWith(file, 'writing a certificate', (temporary) =>
    writeFile(temporary, text, { flag: 'wx', mode }),
  );
}
