// The claims of jobs on the room in a workspace's feature store (ADR 61). Each job renews one file, CACHE/claims/ID.json,
// while its coordinator runs. No one evicts the packs of a job with a valid claim.

import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { namesIn } from '@thaw/common/features/stored-levels.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { z } from 'zod';

const claimSchema = z.object({
  version: z.literal(1),
  /** The job's name. */
  name: z.string(),
  /** The job's output folder, which identifies the claim and lists the packs that the job has used. */
  out: z.string(),
  /** Bytes by what they store. Jobs that store the same, such as the trials of a sweep, have the same keys. */
  parts: z.record(z.string(), z.number()),
  /** The packs, as `LEVEL/PACK`, that had copies of the job's samples when it started. */
  packs: z.array(z.string()),
  isGranted: z.boolean(),
  /** Times are in Unix milliseconds. */
  since: z.number(),
  validUntil: z.number(),
});

export type Claim = Readonly<z.infer<typeof claimSchema>>;

/** The room that the claims take together. */
export function claimedBytes(claims: readonly Pick<Claim, 'parts'>[]): number {
  return sumOf([...new Map(claims.flatMap(({ parts }) => Object.entries(parts))).values()]);
}

/** The valid claims that have room, or that have waited for it longer than `own`. */
export function claimsAhead(own: Claim, claims: readonly Claim[], now: number): Claim[] {
  const isEarlier = ({ since, out }: Claim): boolean => since < own.since || (since === own.since && out < own.out);
  return claims.filter((one) => one.out !== own.out && one.validUntil > now && (one.isGranted || isEarlier(one)));
}

/** The claims whose packs are kept: the granted and valid ones, and ended ones whose packs those may still read. */
export function claimsInForce(claims: readonly Claim[], now: number): Claim[] {
  const parts = claims.flatMap((one) => (one.isGranted && one.validUntil > now ? Object.keys(one.parts) : []));
  return claims.filter((one) => Object.keys(one.parts).some((part) => parts.includes(part)));
}

/** The packs of the claims' jobs, as `LEVEL/PACK`. */
export function packsOf(claims: readonly Claim[]): Set<string> {
  return new Set(claims.flatMap(({ out, packs }) => [...packs, ...textOf(resultFiles(out).usedPacks).split('\n')]));
}

export interface ClaimFolder {
  read(): Claim[];
  /** Throws the errors of the file system. */
  write(claim: Claim): void;
  remove(claim: Pick<Claim, 'out'>): void;
}

export function claimFolder(cacheDirectory: string): ClaimFolder {
  const folder = path.join(cacheDirectory, 'claims');
  const fileOf = (out: string): string => path.join(folder, `${digestOfJson(out).slice(-32)}.json`);
  return {
    read: () => namesIn(folder).flatMap((name) => (name.endsWith('.json') ? claimIn(path.join(folder, name)) : [])),
    write(claim) {
      const file = fileOf(claim.out);
      mkdirSync(folder, { recursive: true });
      writeFileSync(`${file}.part`, JSON.stringify(claim));
      renameSync(`${file}.part`, file);
    },
    remove: ({ out }) => rmSync(fileOf(out), { force: true }),
  };
}

function claimIn(file: string): Claim[] {
  try {
    return [claimSchema.parse(JSON.parse(readFileSync(file, 'utf8')))];
  } catch {
    return [];
  }
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
