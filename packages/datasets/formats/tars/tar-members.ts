// Lists the members of a tar by reading only its headers: in a video shard of several gigabytes, they take a few
// kilobytes.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';
import { Header } from 'tar/header';
import { Pax } from 'tar/pax';

/** A local or remote tar. */
export interface OpenTar {
  /** Path or URL, for messages. */
  readonly shown: string;
  readonly bytes: number;
  /** Read-ahead sizes in bytes: `long` if members are small enough for several to fit, otherwise `short`. */
  readonly steps: { readonly long: number; readonly short: number };
  /** Reads bytes; fewer at the end of the tar. */
  read(position: number, length: number): Promise<Buffer>;
}

export interface TarMember {
  /** The name in the tar, without a leading "/" or "./". It is never used as a file system path. */
  readonly name: string;
  /** First byte of the member in the tar. */
  readonly offset: number;
  readonly bytes: number;
  /** Whether the member is a link, which has no content. */
  readonly isLink: boolean;
  /** Reads the member's content. This is fastest before the iterator advances. */
  read(): Promise<Buffer>;
}

interface TarHeader {
  readonly name: string;
  readonly type: Header['type'];
  /** Size of the entry's content, excluding block padding. */
  readonly bytes: number;
}

const blockBytes = 512;
/** Maximum run of zero bytes to scan for another archive, because tars can be concatenated. */
const zerosMax = 2 ** 20;
/** Maximum size of a long name or pax entry, which is read into memory. */
const extensionBytesMax = 2 ** 24;

/** Yields the members in order. Throws DataInvalid for a corrupt, truncated or compressed tar. */
export async function* tarMembers(tar: OpenTar): AsyncGenerator<TarMember> {
  const read = bufferedReader(tar);
  let [position, zeros] = [0, 0];
  /** Metadata from preceding long name and pax entries. */
  let overrides: Partial<TarHeader> = {};
  while (position < tar.bytes && zeros < zerosMax) {
    const block = await read(position, blockBytes);
    position += blockBytes;
    // A tar starts with its first member's name, which could match the magic bytes of another format.
    const known = position === blockBytes && !readHeader(block) ? knownFile(block) : null;
    if (known) throw new ThawError('DataInvalid', `${tar.shown}: found ${known.what}; ${compressedRemedy}`);
    if (block.length < blockBytes) throw truncatedError(tar, `its last header, at byte ${position - blockBytes}`);
    if (block.every((byte) => byte === 0)) {
      zeros += blockBytes;
      continue;
    }
    const header = readHeader(block);
    if (!header) {
      const found = `${tar.shown}: no valid header at byte ${position - blockBytes}`;
      throw new ThawError('DataInvalid', `${found}; the file is corrupt or not a tar`);
    }
    zeros = 0;
    const isExtension = header.type === 'NextFileHasLongPath' || header.type === 'ExtendedHeader';
    const { name, type, bytes } = isExtension ? header : { ...header, ...overrides };
    if (!Number.isSafeInteger(bytes) || bytes < 0 || (isExtension && bytes > extensionBytesMax)) {
      const found = `${tar.shown}: the entry at byte ${position - blockBytes} has the invalid size ${bytes}`;
      throw new ThawError('DataInvalid', `${found}; the file is corrupt`);
    }
    const offset = position;
    position += Math.ceil(bytes / blockBytes) * blockBytes;
    if (offset + bytes > tar.bytes) throw truncatedError(tar, `${name}, which ends at byte ${offset + bytes}`);
    if (type === 'NextFileHasLongPath')
      overrides = { ...overrides, name: String(await read(offset, bytes)).replace(/\0.*/s, '') };
    else if (type === 'ExtendedHeader')
      overrides = { ...overrides, ...paxOverrides(String(await read(offset, bytes))) };
    else {
      overrides = {};
      if (type === 'SparseFile') {
        const found = `${tar.shown}: ${name} is a sparse file`;
        throw new ThawError('DataInvalid', `${found}; expected a tar created without --sparse`);
      }
      const isLink = type === 'Link' || type === 'SymbolicLink';
      if (!isLink && type !== 'File' && type !== 'ContiguousFile') continue;
      yield { name: name.replace(/^(\.?\/)+/, ''), offset, bytes, isLink, read: () => read(offset, bytes) };
    }
  }
}

/** Parses a header; null if the block is not a valid header. */
function readHeader(block: Buffer): TarHeader | null {
  try {
    const { cksumValid, path: name = '', type, size: bytes = 0 } = new Header(block);
    return cksumValid ? { name, type, bytes } : null;
  } catch {
    return null; // a short block, or an invalid base-256 number
  }
}

function paxOverrides(records: string): Partial<TarHeader> {
  const { path, size: bytes } = Pax.parse(records);
  // Pax drops GNU's records.
  const name = /^\d+ GNU\.sparse\.name=(.*)/m.exec(records)?.[1] ?? path;
  return {
    ...(name !== undefined && { name }),
    ...(bytes !== undefined && { bytes }),
    ...(/^\d+ GNU\.sparse\./m.test(records) && { type: 'SparseFile' }),
  };
}

/** Minimum number of members that must fit into the long read-ahead for it to be used. */
const severalMembers = 4;

/** Reads ahead, so that one read covers several small members. */
function bufferedReader({ steps, read }: OpenTar): OpenTar['read'] {
  let buffered: Buffer = Buffer.alloc(0);
  let [start, last] = [0, 0];
  return async (position, length) => {
    const at = position - start;
    if (at < 0 || at + length > buffered.length) {
      const areSmall = (position - last) * severalMembers <= steps.long;
      buffered = await read(position, Math.max(length, areSmall ? steps.long : steps.short));
      start = position;
    }
    last = position;
    return buffered.subarray(position - start, position - start + length);
  };
}

function truncatedError({ shown, bytes }: OpenTar, what: string): ThawError {
  return new ThawError('DataInvalid', `${shown} is truncated: it has ${bytes} bytes and lacks ${what}; copy it again`);
}

/** The remedy for a compressed tar, which allows no random access. */
export const compressedRemedy =
  'expected an uncompressed .tar, which allows random access; decompress it, for example with gunzip';
