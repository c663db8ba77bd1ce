// Caches expensive digests on disk, keyed by the inputs that determine them. An entry is valid only for the program
// build that wrote it. A cache failure only costs time.

import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { programIdentity } from '../system/program-file.ts';
import { canonicalJson } from './digest.ts';

/** The folder under the cache directory. */
export const digestCacheFolder = 'proofs';
/** Each line has a key and the cached digest. A truncated line does not match. */
const line = /^([0-9a-f]{64}) ((?:sha256:)?[0-9a-f]{64})$/;

export interface DigestCacheOptions {
  readonly cacheDirectory: string;
  /** File name. Change it when the format changes. */
  readonly name: string;
  /** Inputs that are part of every key, in addition to the program build and the entry's own inputs. */
  readonly scope?: object;
  /** Whether new entries are written to disk. Default: true. */
  readonly keeps?: boolean | undefined;
}

export class DigestCache {
  readonly #file: string;
  readonly #scope: object;
  readonly #keeps: boolean;
  #known: Map<string, string> | undefined;

  constructor({ cacheDirectory, name, scope = {}, keeps = true }: DigestCacheOptions) {
    this.#file = path.join(cacheDirectory, digestCacheFolder, name);
    this.#scope = scope;
    this.#keeps = keeps;
  }

  /** The cache key of an entry. `facts`: the entry's own inputs. */
  keyOf(facts: object): string {
    return createHash('sha256')
      .update(canonicalJson([programIdentity(), this.#scope, facts]))
      .digest('hex');
  }

  find(key: string): string | undefined {
    this.#known ??= readEntries(this.#file);
    return this.#known.get(key);
  }

  keep(key: string, found: string): void {
    this.#known?.set(key, found);
    if (!this.#keeps) return;
    try {
      mkdirSync(path.dirname(this.#file), { recursive: true });
      appendFileSync(this.#file, `${key} ${found}\n`);
    } catch {
      // If the disk is full or read-only, the next process recomputes the digest.
    }
  }

  /** Returns the cached digest for these inputs, or computes and caches it. */
  once<Found extends string>(facts: object, compute: () => Found): Found {
    const key = this.keyOf(facts);
    const known = this.find(key);
    if (known !== undefined) return known as Found;
    const found = compute();
    this.keep(key, found);
    return found;
  }
}

function readEntries(file: string): Map<string, string> {
  try {
    const lines = readFileSync(file, 'latin1').split('\n');
    return new Map(
      lines.map((one) => line.exec(one)).flatMap((found) => (found ? [found.slice(1) as [string, string]] : [])),
    );
  } catch {
    return new Map(); // nothing is cached yet
  }
}
