// A bucket of Google Cloud Storage. The SDK finds Application Default Credentials, such as GKE's Workload Identity, and lists
// and writes objects. Without credentials, requests are anonymous.
// A workload has no private key, so a signed URL would cost an IAM request for each object. A trainer's URL has a
// downscoped token instead, which allows only the reading, or the writing, of one folder, for at most an hour.

import { posix } from 'node:path';
import type { FileMetadata, GetFilesOptions } from '@google-cloud/storage';
import { md5Etag } from '@thaw/common/data/etag-stamp.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import type { AuthClient, DownscopedClient } from 'google-auth-library';
import { type Bucket, type KeyPage, type KeyRequest, outputMark, requestSeconds, uploadPartBytes } from './bucket.ts';
import { type Access, renewed, sdkRequests } from './sdk-requests.ts';

const origin = 'https://storage.googleapis.com';
/** No request needs a project, which the SDK would otherwise look for by running `gcloud`. */
const projectId = '_';
const listedFields = 'items(name,size,md5Hash,generation),prefixes,nextPageToken';

export function googleBucket(name: string, prefix: string, { outages }: S3Environment): Bucket {
  const url = new URL(`${origin}/${name}/`);
  const connect = renewed(() => openClients(name));
  let isAnonymous = false;
  const clients = async (): Promise<Clients> => {
    const found = await connect();
    isAnonymous = found.identity === null;
    return found;
  };
  const remedy = (access: Access): string => {
    const role = `roles/storage.${access === 'listed' || access === 'read' ? 'objectViewer' : 'objectUser'}`;
    const login =
      'there are no credentials: run `gcloud auth application-default login`, or use Workload Identity, and ';
    return `${isAnonymous ? login : ''}grant ${role} on the bucket ${name}`;
  };
  const requests = sdkRequests({ statusOf, remedy }, outages);
  const withToken = (object: URL, access: Access, folder: string): Promise<URL> =>
    requests.call(
      { what: 'requesting a token for the trainers', shown: `gs://${name}/${folder}` },
      access,
      async () => {
        const token = await (await clients()).scopedToken(access === 'read' ? 'objectViewer' : 'objectUser', folder);
        return token === null ? object : new URL(`${object.href}?access_token=${encodeURIComponent(token)}`);
      },
    );
  const folderOf = (object: URL): string =>
    posix
      .dirname(`/${decodeURIComponent(object.href.slice(url.href.length))}`)
      .slice(1)
      .replace(/(?<=.)$/, '/');
  return {
    name,
    url,
    canStartAfter: true,
    server: {
      ifSame: 'if-match',
      retryPolicy: requests.retryPolicy,
      refusal: requests.refusal,
      get remark() {
        return isAnonymous ? 'requested without credentials' : '';
      },
      request: (object, headers, signal) =>
        requests.get(async () => {
          const { token } = (await (await clients()).identity?.getAccessToken()) ?? {};
          return [object, { headers: { ...headers, ...(token && { authorization: `Bearer ${token}` }) }, signal }];
        }),
      readable: (object) => withToken(object, 'read', prefix),
      writable: (object) => withToken(object, 'written', folderOf(object)),
    },
    list: (request) =>
      requests.call(request, 'listed', async () => listKeys(await clients(), request), request.keysMax !== undefined),
    async write(target, parts, { isMarked }) {
      const metadata = isMarked ? { metadata: { [outputMark]: '1' } } : {};
      const call = <T>(attempt: (file: ReturnType<Clients['bucket']['file']>) => Promise<T>) =>
        requests.call(target, 'written', async () => attempt((await clients()).bucket.file(target.key)));
      let [session, offset] = [null as URL | null, 0];
      for await (const part of parts) {
        const isLast = part.length < uploadPartBytes;
        const timeout = 1000 * requestSeconds(part.length);
        if (session === null && isLast) return call((file) => file.save(part, { resumable: false, metadata, timeout }));
        const uri = session ?? new URL((await call((file) => file.createResumableUpload({ metadata })))[0]);
        await call(() => uploadResumable(uri, { part, offset, isLast }));
        [session, offset] = [uri, offset + part.length];
      }
    },
    async delete(target) {
      const attempt = async () => (await clients()).bucket.file(target.key).delete({ ignoreNotFound: true });
      await requests.call(target, 'deleted', attempt, true);
    },
  };
}

type Clients = Awaited<ReturnType<typeof openClients>>;

async function openClients(name: string) {
  const [{ Storage }, { DownscopedClient, GoogleAuth, PassThroughClient }] = await Promise.all([
    import('@google-cloud/storage'),
    import('google-auth-library'),
  ]);
  const finding = new GoogleAuth({ projectId, scopes: 'https://www.googleapis.com/auth/cloud-platform' }).getClient();
  const identity: AuthClient | null = await finding.catch((thrown: Error) =>
    /Could not load the default credentials/.test(thrown.message) ? null : Promise.reject(thrown),
  );
  const storage = new Storage({
    authClient: identity ?? new PassThroughClient(),
    projectId,
    retryOptions: { autoRetry: false },
    timeout: 1000 * requestSeconds(),
  });
  const scoped = new Map<string, () => Promise<{ readonly token: string; readonly expiry: number }>>();
  const tokenOf = (client: DownscopedClient) =>
    renewed(
      async () => {
        const { token, expirationTime } = await client.getAccessToken();
        return { token: token as string, expiry: expirationTime ?? 0 };
      },
      ({ expiry }) => expiry - Date.now() < client.eagerRefreshThresholdMillis,
    );
  const scopedToken = async (role: string, folder: string): Promise<string | null> => {
    if (identity === null) return null;
    const resource = `projects/_/buckets/${name}`;
    const rule = {
      availableResource: `//storage.googleapis.com/${resource}`,
      availablePermissions: [`inRole:roles/storage.${role}`],
      availabilityCondition: {
        expression: `resource.name.startsWith(${JSON.stringify(`${resource}/objects/${folder}`)})`,
      },
    };
    const key = `${role} ${folder}`;
    const current =
      scoped.get(key) ?? tokenOf(new DownscopedClient(identity, { accessBoundary: { accessBoundaryRules: [rule] } }));
    scoped.set(key, current);
    return (await current()).token;
  };
  return { identity, bucket: storage.bucket(name), scopedToken };
}

async function listKeys({ bucket }: Clients, { prefix, isFlat, after, token, keysMax }: KeyRequest): Promise<KeyPage> {
  const query: GetFilesOptions = {
    prefix,
    autoPaginate: false,
    fields: listedFields,
    ...(isFlat && { delimiter: '/' }),
    ...(after && { startOffset: after }),
    ...(token && { pageToken: token }),
    ...(keysMax && { maxResults: keysMax }),
  };
  const [, , response] = await bucket.getFiles(query);
  const {
    items = [],
    prefixes = [],
    nextPageToken,
  } = response as { items?: FileMetadata[]; prefixes?: string[]; nextPageToken?: string };
  // Composite objects have no MD5, and a listing omits that of an object with a customer-managed key.
  const objects = items.map(({ name = '', size, md5Hash, generation }) => ({
    key: name,
    bytes: Number(size ?? 0),
    etag: md5Hash ? md5Etag(md5Hash) : `"${generation}"`,
  }));
  return { objects: objects.filter(({ key }) => key !== after), prefixes, token: nextPageToken };
}

function statusOf(thrown: unknown): number | undefined {
  const { code, status, response } = thrown as { code?: unknown; status?: unknown; response?: { status?: unknown } };
  return [code, status, response?.status].map(Number).find((one) => one >= 300 && one < 600);
}

interface UploadPart {
  readonly part: Uint8Array;
  readonly offset: number;
  readonly isLast: boolean;
}

/** The status with which the server asks for the next part. */
const incomplete = 308;

/**
 * Sends one part of a resumable upload to Google Cloud Storage. The SDK's stream cannot repeat a part after it has
 * failed. The session's URL needs no credentials. A part may be repeated, because the server ignores the bytes that it
 * has.
 */
async function uploadResumable(session: URL, { part, offset, isLast }: UploadPart): Promise<void> {
  const end = offset + part.length;
  const range = `bytes ${part.length > 0 ? `${offset}-${end - 1}` : '*'}/${isLast ? end : '*'}`;
  const signal = AbortSignal.timeout(1000 * requestSeconds(part.length));
  const init = { method: 'PUT', headers: { 'content-range': range }, body: part, redirect: 'manual', signal } as const;
  const response = await fetchExternal(session, init);
  const [{ status, statusText, headers }] = [response, await response.arrayBuffer()];
  if (status !== incomplete && !response.ok) throw Object.assign(new Error(statusText), { status });
  if (isLast ? !response.ok : headers.get('range') !== `bytes=0-${end - 1}`)
    throw new Error(`the server has stored only a part of ${end} bytes`);
}
