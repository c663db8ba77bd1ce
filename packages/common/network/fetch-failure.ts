// Adds the cause and a remedy to `fetch`'s generic "fetch failed" errors.

/** Node's error codes for an untrusted server certificate. */
const untrusted = new Set([
  'CERT_UNTRUSTED',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** The advice that newer Node versions append. It mentions a flag that Thaw does not have. */
const nodeAdvice = /; if the root CA is installed locally.*/s;

class Misconfigured extends Error {}

/** Whether a request failed because of this machine's certificates or proxy settings, so that waiting cannot help. */
export function isMisconfigured(thrown: unknown): boolean {
  return thrown instanceof Error && thrown.cause instanceof Misconfigured;
}

/** Adds a remedy to the error's cause. `unread` describes the certificate files that could not be used. */
export function withRemedy(thrown: unknown, unread: readonly string[]): unknown {
  const { message, cause } = thrown as Error;
  if (!(cause instanceof Error)) return thrown;
  const remedy = remedyOf(cause, unread);
  if (remedy === null) return thrown;
  return new Error(message, {
    cause: new Misconfigured(`${cause.message.replace(nodeAdvice, '')}; ${remedy}`, { cause }),
  });
}

function remedyOf(cause: NodeJS.ErrnoException, unread: readonly string[]): string | null {
  if (untrusted.has(cause.code ?? '')) {
    const found = unread.length > 0 ? ` (${unread.join('; ')})` : '';
    return `if a corporate proxy intercepts TLS, set SSL_CERT_FILE to a PEM file with its CA certificate${found}`;
  }
  return /^Proxy response \(407\)/.test(cause.message)
    ? 'the proxy requires authentication: set HTTPS_PROXY=http://USER:PASSWORD@HOST:PORT'
    : null;
}

/** Describes a failure. If several addresses of a host failed, the cause has only a code. */
export function reasonOf(thrown: unknown): string {
  const { message, cause } = thrown as Error;
  return cause instanceof Error ? `${message}: ${cause.message || String(Object(cause).code)}` : message;
}
