// The feature store in a workspace's cache, as one job uses it beside others (ADR 61).

import path from 'node:path';
import { sumOf } from '@thaw/common/data/sum.ts';
import { type FolderBudget, workspaceBudget, workspaceShare } from '@thaw/common/features/folder-budget.ts';
import { bytesOfPack, isPackName } from '@thaw/common/features/pack.ts';
import { type PackFolder, packFolder } from '@thaw/common/features/pack-folder.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { claimedBytes, claimFolder, claimsInForce, packsOf } from './claims.ts';

interface StoreOptions {
  readonly cacheDirectory: string;
  readonly out: string;
  /** Bytes that the budget always allows for. */
  readonly jobBytes: number;
}

/** Never evicts the packs of a job with a claim. A job without one also leaves the room that those jobs have yet to fill. */
export function workspaceStore({ cacheDirectory, out, jobBytes }: StoreOptions): PackFolder {
  const inForce = () => claimsInForce(claimFolder(cacheDirectory).read(), Date.now());
  const budget: FolderBudget = (space) => {
    const bytes = workspaceBudget({ ...space, neededBytes: Math.max(space.neededBytes, jobBytes) });
    const claims = inForce();
    if (claims.length === 0 || claims.some((claim) => claim.out === out)) return bytes;
    const names = [...packsOf(claims)].map((pack) => path.basename(pack)).filter(isPackName);
    const unfilledBytes = Math.max(0, claimedBytes(claims) - sumOf(names.map(bytesOfPack)));
    return Math.max(0, Math.min(bytes, workspaceShare * (space.usedBytes + space.freeBytes) - unfilledBytes));
  };
  return packFolder(path.join(cacheDirectory, featureFolder), budget, { sparedPacks: () => packsOf(inForce()) });
}
