// Shares a device's spare memory among caches: features, and snapshots of the training state. Caches leave room for
// the training step, including cuDNN's workspace, and are evicted if an allocation still fails.

export interface DeviceMemory {
  /** Excludes all that TensorFlow's allocator has ever taken, which is up to twice the peak of any earlier stage. */
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export interface DeviceCache {
  bytes(): number;
  /** Frees device memory, and returns whether there was any. */
  evict(): boolean;
}

/** The share of the memory that stays free if it is not known how much training needs. */
const freeShareMin = 0.25;

export class DeviceCaches {
  /** An upper bound on the memory that the current stage needs without caches. */
  trainingBytes = Number.POSITIVE_INFINITY;
  readonly #memory: () => DeviceMemory;
  readonly #caches = new Set<DeviceCache>();
  /** The memory that was free before this process used any. */
  #availableBytes: number;

  constructor(memory: () => DeviceMemory) {
    this.#memory = memory;
    this.#availableBytes = memory().freeBytes;
  }

  add(cache: DeviceCache): void {
    this.#caches.add(cache);
  }

  delete(cache: DeviceCache): void {
    this.#caches.delete(cache);
  }

  /** The bytes that caches may take in addition to what they hold. */
  room(): number {
    const { freeBytes, totalBytes } = this.#memory();
    const cachedBytes = [...this.#caches].reduce((sum, cache) => sum + cache.bytes(), 0);
    return Math.max(0, freeBytes - freeShareMin * totalBytes, this.#availableBytes - this.trainingBytes - cachedBytes);
  }

  /** Empties one cache, and returns whether any held memory. Afterward only free memory counts as room. */
  evict(): boolean {
    this.#availableBytes = 0;
    return [...this.#caches].some((cache) => cache.evict());
  }
}
