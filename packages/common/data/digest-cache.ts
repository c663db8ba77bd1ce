// Caches expensive digests on disk, keyed by the inputs that determine them. An entry is valid only for the program
// build that wrote it. A cache failure only costs time.

import { createHash } from 'node:crypto';
import path from 'node:path';
import { programIdentity } from '../system/program-file.ts';
import { canonicalJson } from './digest.ts';
import { KeyedFile } from './keyed-file.ts';

/** The folder under the cache directory. */
export const digestCacheFolder = 'proofs';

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
  readonly #digests: KeyedFile<string>;
  readonly #scope: object;

  constructor({ cacheDirectory, name, scope = {}, keeps = true }: DigestCacheOptions) {
    this.#digests = new KeyedFile(path.join(cacheDirectory, digestCacheFolder, name), { isReadOnly: !keeps });
    this.#scope = scope;
  }

  /** The cache key of an entry. `facts`: the entry's own inputs. */
  keyOf(facts: object): string {
    return createHash('sha256')
      .update(canonicalJson([programIdentity(), this.#scope, facts]))
      .digest('hex');
  }

  find(key: string): string | undefined {
    return this.#digests.get(key);
  }

  keep(key: string, found: string): void {
    this.#digests.set(key, found);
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
