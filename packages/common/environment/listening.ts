// Decides where a server may listen. Loopback addresses are always allowed. Other addresses require TLS certificates,
// or the user's explicit consent to plaintext.

import { ThawError } from '../errors/thaw-error.ts';
import { hostOf, isLoopback } from './address.ts';

export interface Listening {
  /** The address to listen on, host:port. */
  readonly listen: string;
  readonly hasCertificates: boolean;
  readonly isPlaintextAllowed: boolean;
}

/** Throws AccessDenied where other machines could connect without encryption, and the user has not allowed it. */
export function requireSafeListening({ listen, hasCertificates, isPlaintextAllowed }: Listening): void {
  if (hasCertificates || isPlaintextAllowed || isLoopback(hostOf(listen))) return;
  throw new ThawError(
    'AccessDenied',
    `cannot listen on ${listen} without certificates, because other machines could read the traffic; ` +
      'use --certs FOLDER (create it with `thaw certs FOLDER`), a loopback address, or --insecure-plaintext',
  );
}
