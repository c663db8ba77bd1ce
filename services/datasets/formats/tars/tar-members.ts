// Finds the members of a tar by its headers, and passes over what lies between them: a shard of videos has gigabytes, of
// which a few kilobytes say where each video is.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';
import { blockBytes, entryTypes, readHeader, readPaxRecords, type TarHeader, textUntilZero } from './tar-header.ts';

/** A tar on a disk or elsewhere. */
export interface OpenTar {
  /** Path or address, for messages. */
  readonly shown: string;
  readonly bytes: number;
  /** How many bytes are read at once, where members are so small that several come with them, and elsewhere. */
  readonly steps: { readonly long: number; readonly short: number };
  /** Reads bytes; fewer at the end of the tar. */
  read(position: number, length: number): Promise<Buffer>;
}

export interface TarMember {
  /** The name as the tar has it, without a slash or "./" before it. It is never used as a path. */
  readonly name: string;
  /** First byte of the member in the tar. */
  readonly offset: number;
  readonly bytes: number;
  /** Whether the member stands for another file. Its own bytes are not there. */
  readonly isLink: boolean;
  /** Reads the member, which is best done before the next one is asked for. */
  read(): Promise<Buffer>;
}

/** How far zeros are looked through for another archive, since tars are also joined by writing one after the other. */
const zerosMax = 2 ** 20;

/** Yields the members in their order. Throws DataInvalid for a tar that is damaged, cut short or packed. */
export async function* tarMembers(tar: OpenTar): AsyncGenerator<TarMember> {
  const read = bufferedReader(tar);
  let [position, zeros] = [0, 0];
  /** What an entry says of the one after it. */
  let said: Partial<TarHeader> = {};
  while (position < tar.bytes && zeros < zerosMax) {
    const block = await read(position, blockBytes);
    position += blockBytes;
    // A tar begins with the name of its first member, which may begin as a file of another kind does.
    const known = position === blockBytes && !readHeader(block) ? knownFile(block) : null;
    if (known) throw new ThawError('DataInvalid', `${tar.shown}: found ${known.what}; ${packedRemedy}`);
    if (block.length < blockBytes) throw cutShort(tar, `its last header, at byte ${position - blockBytes}`);
    if (block.every((byte) => byte === 0)) {
      zeros += blockBytes;
      continue;
    }
    const header = readHeader(block);
    if (!header) {
      const found = `${tar.shown}: found no header of a file at byte ${position - blockBytes}`;
      throw new ThawError('DataInvalid', `${found}; expected a tar: this is none, or it is damaged`);
    }
    zeros = 0;
    const { name, type, bytes } = { ...header, ...said };
    const offset = position;
    position += Math.ceil(bytes / blockBytes) * blockBytes;
    if (offset + bytes > tar.bytes) throw cutShort(tar, `${name}, which ends at byte ${offset + bytes}`);
    if (type === entryTypes.longName) said = { ...said, name: textUntilZero(await read(offset, bytes)) };
    else if (type === entryTypes.pax) said = { ...said, ...saidByPax(await read(offset, bytes)) };
    else {
      said = {};
      if (type === entryTypes.sparse) {
        const found = `${tar.shown}: ${name} is stored without its zeros`;
        throw new ThawError('DataInvalid', `${found}; expected a tar that was packed without --sparse`);
      }
      const isLink = entryTypes.links.some((one) => one === type);
      if (!isLink && !entryTypes.members.some((one) => one === type)) continue;
      yield { name: name.replace(/^(\.?\/)+/, ''), offset, bytes, isLink, read: () => read(offset, bytes) };
    }
  }
}

function saidByPax(bytes: Buffer): Partial<TarHeader> {
  const records = readPaxRecords(bytes);
  const [name, length] = [records.get('GNU.sparse.name') ?? records.get('path'), records.get('size')];
  return {
    ...(name !== undefined && { name }),
    ...(length !== undefined && { bytes: Number(length) }),
    ...([...records.keys()].some((key) => key.startsWith('GNU.sparse.')) && { type: entryTypes.sparse }),
  };
}

const severalMembers = 4;

/** Reads more than it is asked for, so that small members come several at a time. */
function bufferedReader({ steps, read }: OpenTar): OpenTar['read'] {
  let held: Buffer = Buffer.alloc(0);
  let [start, last] = [0, 0];
  return async (position, length) => {
    const at = position - start;
    if (at < 0 || at + length > held.length) {
      const areSmall = (position - last) * severalMembers <= steps.long;
      held = await read(position, Math.max(length, areSmall ? steps.long : steps.short));
      start = position;
    }
    last = position;
    return held.subarray(position - start, position - start + length);
  };
}

function cutShort({ shown, bytes }: OpenTar, what: string): ThawError {
  return new ThawError('DataInvalid', `${shown} is cut short: it has ${bytes} bytes, and lacks ${what}; copy it again`);
}

/** What to do about a tar that is packed as a whole, which has no beginning but its first byte. */
export const packedRemedy =
  'expected a .tar that is not compressed, of which parts can be read: unpack it with gunzip or its like';
