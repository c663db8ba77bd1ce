// Admits a job with compact copies to a workspace's feature store only when they fit beside those of the running jobs, and
// then evicts what no running job uses (ADR 61).

import { rmSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { freeBytesAt, workspaceShare } from '@thaw/common/features/folder-budget.ts';
import { bytesOfPack, isPackName } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { namesIn, storedLevels } from '@thaw/common/features/stored-levels.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { copySizes } from '@thaw/plan/copy-stages.ts';
import { needsSharedStore, workspaceRemedies } from '@thaw/plan/feature-space.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { featureLevelBytes } from '@thaw/plan/trainer-needs.ts';
import type { WaitReporter } from '../waiting.ts';
import { type Claim, claimedBytes, claimFolder, claimsAhead, claimsInForce, packsOf } from './claims.ts';
import { jobCopies, storedCopies } from './stored-copies.ts';

export interface RoomOptions {
  readonly cacheDirectory: string;
  readonly waiting?: Pick<WaitReporter, 'report'> | undefined;
}

export interface Room {
  /** Evicts other packs until all claims fit. Call it once the output folder belongs to the job. */
  clear(): void;
  /** Lets the next job start. The packs stay until it needs their room. */
  release(): void;
}

/** What a job asks for. One that cannot wait starts without a claim if there is no room. */
export type Request = Pick<Claim, 'name' | 'out' | 'parts' | 'packs'> & { readonly canWait: boolean };

/** The surroundings that tests replace. */
interface Surroundings {
  now(): number;
  pause(): Promise<unknown>;
  /** The room for features in the folder, in bytes. */
  capacity(root: string): number;
}

/** A claim outlasts the replacement of its coordinator's pod. */
export const claimMilliseconds = 600_000;
const renewalMilliseconds = 60_000;
const pollMilliseconds = 2000;

const real: Surroundings = {
  now: () => Date.now(),
  pause: () => delay(pollMilliseconds),
  capacity: (root) => workspaceShare * (sumOf(storedLevels(root).map(({ bytes }) => bytes)) + freeBytesAt(root)),
};

/** Null if the job stores no compact copies in the workspace's cache. Throws StorageFailed. */
export async function roomRequest(
  prepared: PreparedJob,
  { cacheDirectory, out, isFailover }: RoomOptions & { readonly out: string; readonly isFailover: boolean },
): Promise<Request | null> {
  const { job, sharedBucket, sharedFolder } = prepared;
  const copyBytes = copySizes(prepared).cacheBytes;
  if (copyBytes === 0 || sharedBucket || sharedFolder !== undefined) return null;
  const canWait = needsSharedStore(prepared);
  // A failover must be quick, and reading the indexes of a large level is not.
  const earlier = claimFolder(cacheDirectory)
    .read()
    .find((claim) => isFailover && claim.out === out);
  if (earlier) return { name: job.name, out, parts: earlier.parts, packs: earlier.packs, canWait };
  const copies = await jobCopies(prepared);
  if (!copies) return null;
  const { packs } = await storedCopies(
    packFolder(path.join(cacheDirectory, featureFolder), () => 0),
    copies,
  );
  const featureBytes = sumOf(featureLevelBytes(prepared)) - copyBytes;
  const copiesKey = digestOfJson([copies.level.key, [...copies.samples].sort()]);
  const parts = { [copiesKey]: copyBytes, [digestOfJson([copiesKey, job.model.source, featureBytes])]: featureBytes };
  return { name: job.name, out, parts, packs: packs.map((name) => `${copies.level.key}/${name}`), canWait };
}

/** Resolves once the job has its room, or with null if it starts without. Throws StorageFailed. */
export async function claimRoom(
  { canWait, ...request }: Request,
  { cacheDirectory, waiting }: RoomOptions,
  { now, pause, capacity } = real,
): Promise<Room | null> {
  const [root, folder] = [path.join(cacheDirectory, featureFolder), claimFolder(cacheDirectory)];
  // A restarted coordinator keeps its position, and its room even if the volume has filled since.
  const earlier = folder.read().find(({ out, validUntil }) => out === request.out && validUntil > now());
  const own: Claim = { version: 1, ...request, isGranted: true, since: earlier?.since ?? now(), validUntil: 0 };
  const write = (isGranted: boolean, validUntil = now() + claimMilliseconds): void => {
    try {
      folder.write({ ...own, isGranted, validUntil });
    } catch (thrown) {
      throw storageFailed(thrown, cacheDirectory, 'claiming room for the compact copies');
    }
  };
  const obstacles = (): Claim[] => {
    const ahead = claimsAhead(own, folder.read(), now());
    const [total, others] = [claimedBytes([...ahead, own]), claimedBytes(ahead)];
    return total > others && total > capacity(root) ? ahead : [];
  };
  const tryToClaim = (): Claim[] => {
    const ahead = obstacles();
    write(ahead.length === 0);
    if (ahead.length > 0) return ahead;
    // Of two jobs that claim at once, at least one sees the other's claim now.
    const rivals = obstacles();
    if (rivals.length > 0) write(false);
    return rivals;
  };

  if (earlier?.isGranted && isDeepStrictEqual(earlier.parts, own.parts)) write(true);
  else {
    for (let ahead = tryToClaim(); ahead.length > 0; ahead = tryToClaim()) {
      if (!canWait) {
        folder.remove(own);
        return null;
      }
      waiting?.report({ reason: 'WaitingForWorkspace', message: waitText(own, ahead) });
      await pause();
    }
  }
  const writeIfPossible = (validUntil?: number): void => {
    try {
      write(true, validUntil);
    } catch {
      // The next renewal tries again, and a claim that is not released expires.
    }
  };
  const timer = setInterval(() => writeIfPossible(), renewalMilliseconds).unref();
  return {
    clear() {
      const claims = folder.read();
      const kept = claimsInForce(claims, now());
      for (const claim of claims) if (claim.validUntil <= now() && !kept.includes(claim)) folder.remove(claim);
      const valid = kept.filter(({ validUntil }) => validUntil > now());
      evictDownTo(root, capacity(root) - claimedBytes(valid), packsOf(kept));
    },
    release() {
      clearInterval(timer);
      writeIfPossible(0);
    },
  };
}

function waitText(own: Claim, ahead: readonly Claim[]): string {
  const names = ahead.map(({ name }) => name).sort();
  const finding = `the job's features and compact copies (${bytesText(claimedBytes([own]))}) do not fit in the workspace`;
  const others = `beside those of ${names.join(', ')} (${bytesText(claimedBytes(ahead))})`;
  return `${finding} ${others}; to run these jobs at once, ${workspaceRemedies(claimedBytes([...ahead, own]))}`;
}

/** Removes packs that are not `spared`, from the least recently used level on, until they take at most `bytesMax`. */
function evictDownTo(root: string, bytesMax: number, spared: ReadonlySet<string>): void {
  const packs = storedLevels(root)
    .flatMap(({ key, directory }) => namesIn(directory).flatMap((name) => (isPackName(name) ? `${key}/${name}` : [])))
    .filter((pack) => !spared.has(pack));
  const bytesOf = (pack: string): number => bytesOfPack(path.basename(pack));
  let excessBytes = sumOf(packs.map(bytesOf)) - bytesMax;
  for (const pack of packs) {
    if (excessBytes <= 0) return;
    rmSync(path.join(root, pack), { force: true });
    excessBytes -= bytesOf(pack);
  }
}
