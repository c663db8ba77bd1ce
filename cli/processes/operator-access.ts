// A command's credentials for a run's coordinator: the operator certificate if the run uses TLS, and the job's token,
// which only the owner of the output folder can read.

import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import { readToken } from '@thaw/results/output-folder/job-token.ts';

/**
 * Reads the credentials. `folder` contains the certificates, or is null without TLS. Throws if a file is unreadable.
 */
export async function operatorAccess(out: string, folder: string | null): Promise<ClientAccess> {
  return { certificates: await readCertificates(folder, 'operator'), token: await readToken(out) };
}
