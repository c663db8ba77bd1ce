// A container of Azure Blob Storage. The SDK finds the credentials, such as AKS's Workload Identity, and lists and writes blobs.
// Without credentials, requests are anonymous. Shared access signatures (SAS) are computed here, with the account's key or
// with a user delegation key, which costs one request in several hours.

import { randomUUID } from 'node:crypto';
import type { BlobItem, ContainerClient, UserDelegationKey } from '@azure/storage-blob';
import { md5Etag } from '@thaw/common/data/etag-stamp.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import {
  type Bucket,
  type KeyPage,
  type KeyRequest,
  type ListedKey,
  outputMark,
  requestSeconds,
  uploadPartBytes,
} from './bucket.ts';
import { type Access, renewed, sdkRequests } from './sdk-requests.ts';

const keyLifetimeMilliseconds = 6 * 3_600_000;
/** A key must outlast the signatures that it makes. */
const keyRenewalMilliseconds = 2 * 3_600_000;
/** A signature starts in the past, in case this machine's clock is ahead. */
const clockSkewMilliseconds = 15 * 60_000;
/** The lifetime of the signatures with which this process reads. */
const readSeconds = 3600;

/** Throws SettingInvalid. */
export function azureBucket(name: string, { variables = {}, outages }: S3Environment): Bucket {
  const account = azureAccount(variables);
  const url = new URL(`${account.endpoint}/${name}/`);
  const connect = renewed(() => openClients(account, name, Boolean(variables.AZURE_FEDERATED_TOKEN_FILE)));
  let isAnonymous = false;
  const clients = async (): Promise<Clients> => {
    const found = await connect();
    isAnonymous = found.isAnonymous;
    return found;
  };
  const remedy = (access: Access): string => {
    if (account.key) return `check the key of the storage account ${account.name}`;
    const role = `Storage Blob Data ${access === 'listed' || access === 'read' ? 'Reader' : 'Contributor'}`;
    const login = 'there are no credentials: run `az login`, or use Workload Identity, and ';
    return `${isAnonymous ? login : ''}assign the role "${role}" on the storage account ${account.name}, or that role on the container and "Storage Blob Delegator" on the account`;
  };
  const requests = sdkRequests({ statusOf, remedy }, outages);
  const signed = async (blob: URL, permissions: string, seconds: number): Promise<URL> => {
    const blobName = decodeURIComponent(blob.href.slice(url.href.length));
    const query = await (await clients()).sign(blobName, permissions, seconds);
    return query ? new URL(`${blob.href}?${query}`) : blob;
  };
  const signing = { what: 'signing a URL for the trainers', shown: `az://${name}` };
  const within = (bytes?: number) => ({ abortSignal: AbortSignal.timeout(1000 * requestSeconds(bytes)) });
  return {
    name,
    url,
    canStartAfter: false,
    server: {
      ifSame: 'if-match',
      retryPolicy: requests.retryPolicy,
      refusal: requests.refusal,
      get remark() {
        return isAnonymous ? 'requested without credentials' : '';
      },
      request: (blob, headers, signal) =>
        requests.get(async () => [
          await signed(blob, 'r', readSeconds),
          { headers: { ...headers, 'x-ms-version': apiVersion }, signal },
        ]),
      readable: (blob, seconds) => requests.call(signing, 'read', () => signed(blob, 'r', seconds)),
      writable: (blob, seconds) => requests.call(signing, 'written', () => signed(blob, 'cw', seconds)),
    },
    list: (request) =>
      requests.call(
        request,
        'listed',
        async () => listKeys((await clients()).container, request, within()),
        request.keysMax !== undefined,
      ),
    async write(target, parts, { isMarked }) {
      const metadata = isMarked ? { [outputMark]: '1' } : {};
      const call = (attempt: (blob: ReturnType<ContainerClient['getBlockBlobClient']>) => Promise<unknown>) =>
        requests.call(
          target,
          'written',
          async () => void (await attempt((await clients()).container.getBlockBlobClient(target.key))),
        );
      const blocks: string[] = [];
      for await (const part of parts) {
        const { length } = part;
        if (blocks.length === 0 && length < uploadPartBytes)
          return call((blob) => blob.upload(part, length, { metadata, ...within(length) }));
        if (length === 0) break;
        const id = btoa(randomUUID());
        await call((blob) => blob.stageBlock(id, part, length, within(length)));
        blocks.push(id);
      }
      await call((blob) => blob.commitBlockList(blocks, { metadata, ...within() }));
    },
    async delete(target) {
      const attempt = async () => (await clients()).container.getBlobClient(target.key).deleteIfExists(within());
      await requests.call(target, 'deleted', attempt, true);
    },
  };
}

/** Without a version, an anonymous request gets the behavior of 2009, which has no open ranges. */
const apiVersion = '2023-11-03';

type Clients = Awaited<ReturnType<typeof openClients>>;

async function openClients(account: AzureAccount, containerName: string, hasWorkloadIdentity: boolean) {
  const { BlobSASPermissions, BlobServiceClient, generateBlobSASQueryParameters, StorageSharedKeyCredential } =
    await import('@azure/storage-blob');
  const sharedKey = account.key ? new StorageSharedKeyCredential(account.name, account.key) : undefined;
  const credential = sharedKey ?? (await findIdentity(hasWorkloadIdentity));
  const service = new BlobServiceClient(account.endpoint, credential, { retryOptions: { maxTries: 1 } });
  const fromNow = (milliseconds: number): Date => new Date(Date.now() + milliseconds);
  const delegationKey = renewed<UserDelegationKey>(
    () =>
      service.getUserDelegationKey(fromNow(-clockSkewMilliseconds), fromNow(keyLifetimeMilliseconds), {
        abortSignal: AbortSignal.timeout(1000 * requestSeconds()),
      }),
    ({ signedExpiresOn }) => signedExpiresOn < fromNow(keyRenewalMilliseconds),
  );
  const sign = async (blobName: string, allowed: string, seconds: number): Promise<string> => {
    if (!credential) return '';
    const permissions = BlobSASPermissions.parse(allowed);
    const values = { containerName, blobName, permissions, version: apiVersion, expiresOn: fromNow(1000 * seconds) };
    const query = sharedKey
      ? generateBlobSASQueryParameters(values, sharedKey)
      : generateBlobSASQueryParameters(
          { ...values, startsOn: fromNow(-clockSkewMilliseconds) },
          await delegationKey(),
          account.name,
        );
    return query.toString();
  };
  return { container: service.getContainerClient(containerName), sign, isAnonymous: !credential };
}

/** Returns undefined if no way to log in is configured. */
async function findIdentity(hasWorkloadIdentity: boolean) {
  const credential = new (await import('@azure/identity')).DefaultAzureCredential();
  try {
    await credential.getToken('https://storage.azure.com/.default');
    return credential;
  } catch (thrown) {
    // A configured workload identity must not turn into anonymous access while its service is down.
    if ((thrown as Error).name === 'AggregateAuthenticationError' && !hasWorkloadIdentity) return undefined;
    throw thrown;
  }
}

async function listKeys(container: ContainerClient, request: KeyRequest, limit: object): Promise<KeyPage> {
  const { prefix, isFlat, token, keysMax } = request;
  const options = { prefix, includeMetadata: true, ...limit };
  const page = { ...(token && { continuationToken: token }), ...(keysMax && { maxPageSize: keysMax }) };
  const listing = isFlat ? container.listBlobsByHierarchy('/', options) : container.listBlobsFlat(options);
  const { segment, continuationToken } = (await listing.byPage(page).next()).value as {
    readonly segment: { readonly blobItems: BlobItem[]; readonly blobPrefixes?: { readonly name: string }[] };
    readonly continuationToken?: string;
  };
  return {
    objects: segment.blobItems.map(listedKey),
    prefixes: (segment.blobPrefixes ?? []).map(({ name }) => name),
    token: continuationToken || undefined,
  };
}

function listedKey({
  name,
  metadata,
  properties: { contentLength = 0, contentMD5, etag, accessTier },
}: BlobItem): ListedKey {
  return {
    // An account with a hierarchical namespace has an empty blob for each folder.
    key: metadata?.hdi_isfolder === 'true' ? `${name}/` : name,
    bytes: contentLength,
    etag: contentMD5?.length ? md5Etag(Buffer.from(contentMD5).toString('base64')) : etag,
    ...(accessTier === 'Archive' && { isInArchive: true as const }),
  };
}

function statusOf(thrown: unknown): number | undefined {
  const { statusCode, message } = thrown as Error & { readonly statusCode?: number };
  // Entra ID has rejected the login, such as that of a service account without a federated credential.
  return statusCode ?? (/\bAADSTS(?!90033|90055)\d+/.test(message) ? 401 : undefined);
}

interface AzureAccount {
  readonly name: string;
  /** The URL of its blob service, without a trailing slash. */
  readonly endpoint: string;
  readonly key?: string | undefined;
}

/** Reads the storage account of az:// addresses from the variables of Azure's CLI. Throws SettingInvalid. */
function azureAccount(variables: NodeJS.ProcessEnv): AzureAccount {
  const given = (name: string): string | undefined => variables[`AZURE_STORAGE_${name}`]?.trim() || undefined;
  const pairs = (given('CONNECTION_STRING') ?? '').split(';').map((pair) => pair.split(/=(.*)/s, 2));
  const fields: Readonly<Record<string, string | undefined>> = Object.fromEntries(pairs);
  const [name, key] = [fields.AccountName ?? given('ACCOUNT'), fields.AccountKey ?? given('KEY')];
  if (!key && (fields.SharedAccessSignature ?? given('SAS_TOKEN')))
    throw invalid(
      'SAS_TOKEN',
      'found a shared access signature, which every trainer would get; expected a login or AZURE_STORAGE_KEY',
    );
  if (name === undefined)
    throw invalid('ACCOUNT', 'not set; expected the storage account of the container in az://CONTAINER/PATH');
  if (!/^[a-z0-9]{3,24}$/.test(name)) throw invalid('ACCOUNT', 'expected 3 to 24 lowercase letters and digits');
  const endpoint = fields.BlobEndpoint ?? `https://${name}.blob.${fields.EndpointSuffix ?? 'core.windows.net'}`;
  if (!/^https?:\/\/[^?#@\s]+$/.test(endpoint) || !URL.canParse(endpoint))
    throw invalid('CONNECTION_STRING', 'found an invalid BlobEndpoint; expected http(s)://HOST');
  return { name, key, endpoint: endpoint.replace(/\/+$/, '') };
}

function invalid(variable: string, what: string): ThawError {
  return new ThawError('SettingInvalid', `AZURE_STORAGE_${variable}: ${what}`);
}
