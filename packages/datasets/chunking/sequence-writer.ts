// Appends token sequences to a file and collects their manifest rows, which take about 100 MB per gigabyte of text.

import { createHash } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import path from 'node:path';
import { CountList, DigestColumn, PieceList, TextList } from '@thaw/common/data/columns.ts';
import { contentDigits, type SampleColumns, type SplitName } from '@thaw/common/data/manifest.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { makeFolder, putInPlace, temporaryName } from '@thaw/common/system/write-file.ts';
import type { ChunkedRow } from '@thaw/tasks/modalities/modality.ts';
import { perSplit } from '../splits/per-split.ts';
import { rowsFile } from './chunk-cache.ts';

export interface SequenceWriter {
  add(set: SplitName, row: NewSequence): Promise<void>;
  count(set: SplitName): number;
  /** Renames the finished file after `finalDigest`, by default the initial one, and returns the columns of each split. */
  finish(finalDigest?: string): Promise<Readonly<Record<SplitName, SampleColumns>>>;
  /** Removes the file if it was not finished. */
  close(): Promise<void>;
}

type NewSequence = ChunkedRow & { readonly label: number };

/** Size of the write buffer. */
const writeBufferBytes = 2 ** 20;
const operation = 'writing token sequences';

export async function openSequenceWriter(folder: string, digest: string): Promise<SequenceWriter> {
  const file = path.join(folder, rowsFile(digest));
  const temporary = temporaryName(file);
  const failed = (thrown: unknown): never => {
    throw storageFailed(thrown, file, operation);
  };
  await makeFolder(folder).catch(failed);
  const handle = await open(temporary, 'wx').catch(failed);
  const sets = perSplit(() => new SplitRows());
  let [waiting, waitingBytes, offset]: [Uint8Array[], number, number] = [[], 0, 0];
  const flush = async (): Promise<void> => {
    await handle.writeFile(Buffer.concat(waiting)).catch(failed);
    [waiting, waitingBytes] = [[], 0];
  };
  return {
    async add(set, row) {
      sets[set].push(row, offset);
      waiting.push(row.bytes);
      offset += row.bytes.length;
      waitingBytes += row.bytes.length;
      if (waitingBytes >= writeBufferBytes) await flush();
    },
    count: (set) => sets[set].count,
    async finish(finalDigest = digest) {
      const name = rowsFile(finalDigest);
      await flush();
      await handle.sync().catch(failed);
      await putInPlace(temporary, path.join(folder, name)).catch(failed);
      return perSplit((set) => sets[set].columns(name));
    },
    async close() {
      await handle.close();
      await rm(temporary, { force: true });
    },
  };
}

class SplitRows {
  readonly #ids = new TextList();
  /** Class indices, or regression targets. */
  readonly #labels: number[] = [];
  readonly #lengths = new CountList();
  /** Packed annotations of each sequence, for tasks with per-position labels. */
  readonly #regions = new PieceList();
  /** Content digest of each sequence, as four 32-bit integers. */
  readonly #contents = new CountList();
  /** Byte offset of the split's first sequence in the file. */
  #first = 0;

  get count(): number {
    return this.#ids.length;
  }

  push({ id, label, bytes, regions }: NewSequence, offset: number): void {
    if (regions) this.#regions.push(regions);
    if (this.count === 0) this.#first = offset;
    this.#ids.push(id);
    this.#labels.push(label);
    this.#lengths.push(bytes.length);
    const digest = createHash('sha256').update(bytes).digest();
    for (let at = 0; at < contentDigits / 2; at += 4) this.#contents.push(digest.readUInt32LE(at));
  }

  columns(file: string): SampleColumns {
    const paths = new TextList();
    for (let row = 0; row < this.count; row++) paths.push(file);
    const byteLengths = Float64Array.from(this.#lengths);
    let next = this.#first;
    const contents = Buffer.alloc((this.count * contentDigits) / 2);
    for (const [i, part] of this.#contents.packed().entries()) contents.writeUInt32LE(part, 4 * i);
    return {
      ids: this.#ids.packed(),
      paths: paths.packed(),
      labels: Float64Array.from(this.#labels),
      byteLengths,
      contents: new DigestColumn(contents, contentDigits),
      offsets: byteLengths.map((length) => {
        next += length;
        return next - length;
      }),
      ...(this.#regions.length > 0 && { regions: this.#regions.packed() }),
    };
  }
}
