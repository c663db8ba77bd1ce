// Loads the AWS SDK, which builds, signs and parses the S3 requests. It opens no connection: s3-server.ts sends them.

import type { S3Client } from '@aws-sdk/client-s3';
import { percentEncoded } from './percent-encoding.ts';
import type { S3Keys } from './s3-keys.ts';

export type HeaderValues = Readonly<Record<string, string>>;

export interface UnsignedRequest {
  readonly method: string;
  /** The encoded key and query, which follow the bucket's URL. */
  readonly target: string;
  readonly headers: HeaderValues;
  readonly body: Uint8Array | string | undefined;
}

/** The bucket of every command. Only the sender knows the real one's URL. */
export const placeholderBucket = 'bucket';

/** A proxy may change the other headers. */
const signedHeader = /^(x-amz-meta-|content-md5$)/;

interface SerializedRequest extends Omit<UnsignedRequest, 'target'> {
  readonly path: string;
  readonly query: HeaderValues;
}

/** `send` returns a successful response, or throws. */
export async function openClient(send: (request: UnsignedRequest) => Promise<Response>): Promise<S3Client> {
  const { S3Client } = await import('@aws-sdk/client-s3');
  const handle = async ({ method, path, query, headers, body }: SerializedRequest) => {
    const search = Object.entries(query).map(([name, value]) => `${name}=${percentEncoded(value)}`);
    const target = `${path.slice(`/${placeholderBucket}/`.length)}?${search.join('&')}`;
    const response = await send({ method, target, headers: headersToSign(headers), body });
    const received = { headers: Object.fromEntries(response.headers), body: Buffer.from(await response.arrayBuffer()) };
    return { response: { statusCode: response.status, ...received } };
  };
  // A setting that is left out would be read from the user's AWS profile.
  return new S3Client({
    endpoint: 'http://s3.invalid',
    forcePathStyle: true,
    region: 'us-east-1',
    useDualstackEndpoint: false,
    useFipsEndpoint: false,
    defaultsMode: 'legacy',
    retryMode: 'standard',
    maxAttempts: 1,
    // Many S3-compatible servers reject the SDK's default checksums.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    authSchemePreference: ['sigv4'],
    credentials: { accessKeyId: '', secretAccessKey: '' },
    signer: { sign: async (request) => request },
    requestHandler: { handle },
  });
}

export interface Signing {
  readonly method: string;
  readonly region: string;
  readonly keys: S3Keys;
}

/** Returns the headers that sign a request, except for its body. */
export async function signatureHeaders(url: URL, headers: HeaderValues, signing: Signing): Promise<HeaderValues> {
  const signer = await signerOf(signing);
  const { host, ...signed } = (await signer.sign(requestOf(url, signing, headersToSign(headers)))).headers;
  return signed;
}

export async function presignedUrl(url: URL, seconds: number, signing: Signing): Promise<URL> {
  const signer = await signerOf(signing);
  const { query } = await signer.presign(requestOf(url, signing), { expiresIn: seconds });
  const search = Object.entries(query as HeaderValues).map(([name, value]) => `${name}=${percentEncoded(value)}`);
  return new URL(`?${search.join('&')}`, url);
}

function headersToSign(headers: HeaderValues): HeaderValues {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => signedHeader.test(name.toLowerCase())));
}

function requestOf({ protocol, host, hostname, pathname, searchParams }: URL, { method }: Signing, others = {}) {
  const headers = { ...others, host, 'X-Amz-Content-Sha256': 'UNSIGNED-PAYLOAD' };
  return { method, protocol, hostname, path: pathname, query: Object.fromEntries(searchParams), headers };
}

let loading: ReturnType<typeof loadSigner> | undefined;

async function signerOf({ region, keys }: Signing) {
  loading ??= loadSigner();
  const { SignatureV4, sha256 } = await loading;
  const { sessionToken, ...pair } = keys;
  const credentials = { ...pair, ...(sessionToken && { sessionToken }) };
  return new SignatureV4({ service: 's3', region, credentials, sha256, uriEscapePath: false });
}

async function loadSigner() {
  const [{ SignatureV4 }, { Sha256 }] = await Promise.all([
    import('@smithy/signature-v4'),
    import('@smithy/core/checksum'),
  ]);
  return { SignatureV4, sha256: Sha256 };
}
