// The job's blob store, on a disk that outlives the coordinator: contents by digest, and the stored state.

import { type Digest, digestOf } from '@thaw/common/data/digest.ts';
import type { JobState, RestorePoint } from '@thaw/coordinator/core/state/state.ts';

export class Disk {
  /** The chunks that are in the shared feature store. */
  readonly features = new Set<number>();
  readonly blobs = new Map<string, Uint8Array>();
  /** The job state, as stored under its key in the broker. */
  state: JobState | null = null;

  /** Blobs destroyed by an injected fault, whose absence is not a violation. */
  readonly damaged = new Set<string>();
  readonly #puts = new Map<string, number>();

  put(content: Uint8Array): Digest {
    const digest = digestOf(content);
    this.#puts.set(digest, (this.#puts.get(digest) ?? 0) + 1);
    this.blobs.set(digest, content);
    this.damaged.delete(digest);
    return digest;
  }

  /** Keeps a blob as the real store does. Returns false when it has to be stored again. */
  keep(digest: string): boolean {
    this.#puts.set(digest, (this.#puts.get(digest) ?? 0) + 1);
    return this.read(digest) !== null;
  }

  /** Blobs are deduplicated: equal states share one, which a checkpoint still being saved may refer to. */
  isOfOne(digest: string): boolean {
    return this.#puts.get(digest) === 1;
  }

  /** Truncates or deletes a blob. */
  damage(digest: string, isTorn: boolean): void {
    const content = this.blobs.get(digest);
    if (!content) return;
    this.damaged.add(digest);
    if (isTorn) this.blobs.set(digest, content.subarray(0, content.length / 2));
    else this.blobs.delete(digest);
  }

  /** Reads and verifies a blob like the real store: it is either intact or missing. */
  read(digest: string): Uint8Array | null {
    const content = this.blobs.get(digest);
    return content && digestOf(content) === digest ? content : null;
  }

  /** Returns the blobs of a restore point that are missing from the disk. */
  missingOf({ digest, states }: RestorePoint): readonly string[] {
    return [digest, ...states].filter((one) => this.read(one) === null);
  }

  /** Removes a blob as the real store does: one that is stored again meanwhile stays. */
  remover(digest: string): () => void {
    const before = this.#puts.get(digest);
    return () => {
      if (this.#puts.get(digest) === before) this.blobs.delete(digest);
    };
  }

  keepOnly(wanted: ReadonlySet<string>): void {
    for (const digest of [...this.blobs.keys()]) if (!wanted.has(digest)) this.blobs.delete(digest);
  }
}
