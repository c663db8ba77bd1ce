// Builds the comms thread's options from a trainer's environment.

import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { requireSafeListening } from '@thaw/common/environment/listening.ts';
import type { StartComms } from '@thaw/training/link/comms-link.ts';
import type { Environment } from './environment.ts';

/** Throws if the configured certificates are missing, and AccessDenied if the listen address needs certificates. */
export async function commsOptions(
  environment: Environment,
  incarnation: string,
  env: NodeJS.ProcessEnv = {},
): Promise<Parameters<StartComms>[0]> {
  const certificates = await readCertificates(environment.certificates, 'trainer');
  requireSafeListening({ ...environment, hasCertificates: certificates !== null });
  const mesh = { ...environment.mesh, isPlaintextAllowed: environment.isPlaintextAllowed, env: { ...env } };
  return { ...environment, mesh, launched: environment.launched || environment.isReplaced, certificates, incarnation };
}
