// Resolves a revision on the Hub to its commit, its files with their digests, and its license.
// https://huggingface.co/docs/hub/api

import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from '@thaw/common/network/request-retries.ts';
import { z } from 'zod';
import type { WithDownloadListener } from '../download-listener.ts';
import { folderOf, type HubName } from './hub-name.ts';
import { type Hub, noRevision } from './hub-server.ts';

const sha1 = z.string().regex(/^[0-9a-f]{40}$/);
const sha256 = z.string().regex(/^[0-9a-f]{64}$/);

export const listedFileSchema = z.object({
  name: z.string(),
  bytes: z.int().nonnegative(),
  /** Digest of the content of a file in Git LFS, as large files are; null for others. */
  sha256: sha256.nullable(),
  /** Git's own digest of the content; for a file in LFS, that of its pointer. */
  blob: sha1,
});
export type ListedFile = Readonly<z.infer<typeof listedFileSchema>>;

export interface HubCommit {
  readonly commit: string;
  /** The license identifier from the model card, such as `apache-2.0`; null if there is none. */
  readonly licence: string | null;
}

/** The Hub did not respond; a later retry may succeed. */
export class HubUnreachable extends RetriesExhausted {}

export interface HubRequestOptions extends WithDownloadListener {
  readonly triesMax?: number;
  /** Maximum total seconds to wait while rate-limited. */
  readonly busySecondsMax?: number;
  /** Timeout for the complete response. */
  readonly milliseconds?: number;
}

/** Most pages of a list of files; each has a thousand entries. */
const pagesMax = 100;
const pauseMilliseconds = 500;

const revisionSchema = z.object({
  sha: sha1,
  cardData: z.object({ license: z.unknown().optional() }).nullish(),
});
/** The Hub lists a gated model's files to everyone, but hides their digests from those without access. */
const maskedDigest = '*'.repeat(64);
const treeSchema = z.array(
  z.object({
    type: z.string(),
    path: z.string(),
    size: z.int().nonnegative().default(0),
    oid: sha1,
    lfs: z.object({ oid: sha256.or(z.literal(maskedDigest)) }).nullish(),
  }),
);

/** The commit and the license of a revision. Throws SourceNotFound with the reason, or HubUnreachable. */
export async function commitOf(hub: Hub, name: HubName, options: HubRequestOptions = {}): Promise<HubCommit> {
  const { repository, revision } = name;
  const model = `/api/models/${repository}`;
  const found = await getJson(hub, `${model}/revision/${encodeURIComponent(revision)}`, { ...options, repository });
  if (found instanceof Response) {
    const isRevisionMissing =
      found.status === 404 && revision !== 'main' && (await hasModel(hub, model, { ...options, repository }));
    throw refused(name, isRevisionMissing ? noRevision(repository, revision) : (await hub.refusal(found)).reason);
  }
  const { sha, cardData } = parsed(revisionSchema, found.json, hub);
  return { commit: sha, licence: typeof cardData?.license === 'string' ? cardData.license : null };
}

/**
 * Lists the files in a commit's top folder, and in the folder of `name.file` if that is set. Throws what commitOf()
 * throws.
 */
export async function filesOf(
  hub: Hub,
  name: HubName,
  commit: string,
  options: HubRequestOptions = {},
): Promise<readonly ListedFile[]> {
  const top = await filesIn(hub, { ...name, folder: '' }, commit, options);
  const folder = folderOf(name);
  return folder === '' ? top : [...top, ...(await filesIn(hub, { ...name, folder }, commit, options))];
}

async function filesIn(
  hub: Hub,
  name: HubName & { readonly folder: string },
  commit: string,
  options: HubRequestOptions,
): Promise<readonly ListedFile[]> {
  const { repository, revision, folder } = name;
  const files: ListedFile[] = [];
  let [at, query] = [commit, ''];
  for (let page = 0; page < pagesMax; page++) {
    const found = await getJson(hub, `/api/models/${repository}/tree/${at}${folder}${query}`, {
      ...options,
      repository,
    });
    if (found instanceof Response) {
      if (found.status === 404 && at === revision && folder !== '') return [];
      if (found.status !== 404 || at === revision) throw refused(name, (await hub.refusal(found)).reason);
      // Some mirrors cannot list a commit. If the branch has advanced meanwhile, its files' digests differ from the
      // commit's, and are refused.
      at = revision;
      continue;
    }
    for (const { type, path, size, lfs, oid } of parsed(treeSchema, found.json, hub)) {
      if (lfs?.oid === maskedDigest) throw await gated(hub, name);
      if (type === 'file') files.push({ name: path, bytes: size, sha256: lfs?.oid ?? null, blob: oid });
    }
    if (found.next === null) return files;
    query = found.next;
  }
  throw refused(name, `its file listing has more than ${pagesMax} pages; expected a model with fewer files`);
}

/** Whether the model exists. Some mirrors do not distinguish a missing model from a missing revision. */
async function hasModel(hub: Hub, model: string, request: HubRequest): Promise<boolean> {
  return !((await getJson(hub, model, request)) instanceof Response);
}

interface HubRequest extends HubRequestOptions {
  readonly repository: string;
}

interface JsonPage {
  readonly json: unknown;
  /** Query of the next page of a list; null on the last one. */
  readonly next: string | null;
}

/** Returns the parsed JSON, or the error response. Throws HubUnreachable. */
async function getJson(hub: Hub, route: string, request: HubRequest): Promise<JsonPage | Response> {
  const { triesMax = 4, milliseconds = 60_000, repository, ...patience } = request;
  try {
    const shown = `the metadata of hf:${repository}`;
    return await retry(
      () => getJsonOnce(hub, route, milliseconds),
      requestRetries({
        ...patience,
        triesMax,
        pauseMilliseconds,
        shown,
      }),
    );
  } catch (thrown) {
    if (!(thrown instanceof RetriesExhausted) || thrown instanceof HubUnreachable) throw thrown;
    throw new HubUnreachable(thrown.message, { cause: thrown.cause });
  }
}

async function getJsonOnce(hub: Hub, route: string, milliseconds: number): Promise<JsonPage | Response> {
  const { endpoint } = hub;
  const signal = AbortSignal.timeout(milliseconds);
  try {
    const response = await hub.request(new URL(endpoint + route), { accept: 'application/json' }, signal);
    if (!(response instanceof Response)) {
      throw new HubUnreachable(hub.isOffline ? response.reason : `${endpoint}: ${response.reason}`);
    }
    if (response.ok) return { json: (await response.json()) as unknown, next: nextPage(response) };
    const refusal = await hub.refusal(response);
    if (!refusal.isRetryable) return response;
    throw new ServerBusy({ ...refusal, reason: `${endpoint}: ${refusal.reason}` });
  } catch (thrown) {
    if (thrown instanceof ThawError || thrown instanceof RetriesExhausted || thrown instanceof ServerBusy) throw thrown;
    throw new Error(`${endpoint} cannot be reached`, { cause: (thrown as Error).cause ?? thrown });
  }
}

/**
 * Takes only the query of `Link: <…>; rel="next"`: a mirror may name the hub itself there, which must not get the
 * mirror's token.
 */
function nextPage({ headers, url }: Response): string | null {
  const [, next = ''] = /<([^>]*)>\s*;\s*rel="?next"?/.exec(headers.get('link') ?? '') ?? [];
  return next !== '' && URL.canParse(next, url) ? new URL(next, url).search : null;
}

function parsed<T>(schema: z.ZodType<T>, json: unknown, hub: Hub): T {
  const { success, data } = schema.safeParse(json);
  if (success) return data;
  throw new ThawError(
    'SourceNotFound',
    `spec.model.source: ${hub.endpoint} does not respond like a Hugging Face Hub; check HF_ENDPOINT`,
  );
}

/** Returns the error that a download of one of the gated files would cause. */
async function gated(hub: Hub, name: HubName): Promise<ThawError> {
  const response = new Response(null, { status: 403, headers: { 'x-error-code': 'GatedRepo' } });
  return refused(name, (await hub.refusal(response)).reason);
}

function refused({ repository }: HubName, reason: string): ThawError {
  return new ThawError('SourceNotFound', `spec.model.source: hf:${repository} cannot be downloaded: ${reason}`);
}
