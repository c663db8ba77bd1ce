// Reads the standard environment variables for outbound connections: proxies, proxy exceptions and custom CA
// certificates. Values are validated only when a request needs them.

export interface NetworkEnvironment {
  /** Proxy for http: URLs; empty means none. */
  readonly httpProxy: string;
  readonly httpsProxy: string;
  /** Hosts, domains and networks that bypass the proxy. */
  readonly noProxy: string;
  /** Files of certificates, with the variable that names each. */
  readonly certificateFiles: readonly (readonly [variable: string, file: string])[];
}

/** The variables of Python's ssl, requests and curl, and Node's own, which Node ignores once custom CAs are passed. */
const certificateVariables = ['SSL_CERT_FILE', 'REQUESTS_CA_BUNDLE', 'CURL_CA_BUNDLE', 'NODE_EXTRA_CA_CERTS'];

/** Reads the settings from the process environment. Lowercase proxy variables take precedence, as in curl. */
export function networkEnvironment(env: NodeJS.ProcessEnv): NetworkEnvironment {
  const proxyIn = (name: string): string => env[name.toLowerCase()]?.trim() || env[name]?.trim() || '';
  return {
    httpProxy: proxyIn('HTTP_PROXY'),
    httpsProxy: proxyIn('HTTPS_PROXY'),
    noProxy: env.no_proxy ?? env.NO_PROXY ?? '',
    certificateFiles: certificateVariables.flatMap((name) => (env[name] ? [[name, env[name]] as const] : [])),
  };
}
