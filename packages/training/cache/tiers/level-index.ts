// Locates the rows of one level in a store's packs. Rows of an unknown origin are kept apart until they are verified.

import { bytesOfPack, type PackIndex, type PackOrigin, packRowsMax } from '@thaw/common/features/pack.ts';

export interface RowLocation {
  /** The pack's name. */
  readonly name: string;
  readonly row: number;
}

/** Maps a sample's key to its pack's number times packRowsMax, plus its row. Objects would take gigabytes. */
type Locations = Map<string, number>;

export class LevelIndex {
  readonly #origin: PackOrigin;
  readonly #names: string[] = [];
  /** The packs that have been indexed and have not disappeared. */
  readonly #present = new Set<string>();
  readonly #usable: Locations = new Map();
  /** Unverified rows, by the result of their writer's determinism check. */
  readonly #unverified = new Map<string, Locations>();
  readonly #verdicts = new Map<string, boolean>();

  /** `origin` is that of this process. */
  constructor(origin: PackOrigin) {
    this.#origin = origin;
    this.#verdicts.set(origin.check, true);
  }

  get packs(): ReadonlySet<string> {
    return this.#present;
  }

  /** The checks of the writers whose rows are not verified yet. */
  get unverified(): string[] {
    return [...this.#unverified.keys()];
  }

  /** Adds a pack. `index` is null for a corrupt one, which is then not read again. */
  add(name: string, index: Omit<PackIndex, 'rowSeconds'> | null): void {
    this.#present.add(name);
    if (!index) return;
    const { check, machine } = index.origin;
    const isUsable = machine === this.#origin.machine || this.#verdicts.get(check);
    if (isUsable === false) return;
    const locations = isUsable ? this.#usable : (this.#unverified.get(check) ?? new Map());
    if (!isUsable) this.#unverified.set(check, locations);
    const first = (this.#names.push(name) - 1) * packRowsMax;
    for (const [row, sample] of index.samples.entries()) this.#place(locations, sample, first + row);
  }

  /** Finds a usable row, or with `check` an unverified one. */
  find(sample: string, check?: string): RowLocation | undefined {
    return this.#decode(this.#locations(check)?.get(sample));
  }

  /** Accepts or ignores all rows of the writers with this check, including those that they store later. */
  settle(check: string, isIdentical: boolean): void {
    if (isIdentical)
      for (const [sample, at] of this.#unverified.get(check) ?? []) this.#place(this.#usable, sample, at);
    this.#unverified.delete(check);
    this.#verdicts.set(check, isIdentical);
  }

  dropRow(sample: string, check?: string): void {
    this.#locations(check)?.delete(sample);
  }

  dropPack(name: string): void {
    this.#present.delete(name);
  }

  /** The smaller of two packs wins, because it may have been written to replace a corrupt row of the larger one. */
  #place(locations: Locations, sample: string, at: number): void {
    const before = this.#decode(locations.get(sample));
    if (!before || bytesOfPack(this.#decode(at)?.name ?? '') < bytesOfPack(before.name)) locations.set(sample, at);
  }

  #locations(check: string | undefined): Locations | undefined {
    return check === undefined ? this.#usable : this.#unverified.get(check);
  }

  #decode(at: number | undefined): RowLocation | undefined {
    if (at === undefined) return undefined;
    const name = this.#names[Math.floor(at / packRowsMax)] as string;
    return this.#present.has(name) ? { name, row: at % packRowsMax } : undefined;
  }
}
