// Writes an HDF5 file. The HDF5 library writes to an open file descriptor and has no access to other files. Only one
// array is in memory at a time.

import { ftruncateSync, readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { writeAt } from '@thaw/common/system/read-at.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type * as hdf5 from 'h5wasm';

/** Maximum size of one attribute. HDF5 stores attributes in the object header, which has this limit. */
const headerBytesMax = 64_000;

export interface GroupWriter {
  group(name: string): GroupWriter;
  /** Writes a float32 array. The parts of its name between slashes are groups. */
  array(name: string, tensor: Tensor): void;
  /** Writes an int64 scalar dataset. */
  count(name: string, value: number): void;
  /** Writes a string attribute. */
  text(name: string, value: string): void;
  /** Writes a list of strings as Keras does, split across attributes `name0`, `name1`, … if needed. */
  list(name: string, values: readonly string[]): void;
}

/** Writes or overwrites a file. File system errors are rethrown. */
export async function writeHdf5File(file: string, write: (root: GroupWriter) => void): Promise<void> {
  const handle = await open(file, 'w+');
  try {
    await writeHdf5(handle.fd, write);
  } finally {
    await handle.close();
  }
}

/** Writes to an empty file whose `descriptor` is open for reading and writing. File system errors are rethrown. */
export async function writeHdf5(descriptor: number, write: (root: GroupWriter) => void): Promise<void> {
  const { File, ready } = await import('h5wasm'); // imported lazily because it compiles WebAssembly
  const library = await ready;
  library.activate_throwing_error_handler();
  const mounted = mount(library, descriptor);
  try {
    const file = new File(mounted.name, 'w');
    try {
      write(writerOf(file));
    } finally {
      file.close();
    }
  } catch (thrown) {
    throw mounted.failure() ?? thrown;
  } finally {
    library.FS.unlink(mounted.name);
  }
  const failure = mounted.failure();
  if (failure) throw failure;
}

function writerOf(group: hdf5.Group): GroupWriter {
  return {
    group: (name) => writerOf(group.create_group(name)),
    array(name, { shape, data }) {
      const parts = name.split('/');
      const last = parts.pop() as string;
      const parent = parts.reduce((into, part) => groupIn(into, part), group);
      parent.create_dataset({ name: last, data, shape: [...shape], dtype: '<f4' });
    },
    count: (name, value) =>
      void group.create_dataset({ name, data: new BigInt64Array([BigInt(value)]), shape: [], dtype: '<q' }),
    text: (name, value) => group.create_attribute(name, value, null, 'S'),
    list(name, values) {
      const length = Math.max(1, ...values.map((value) => Buffer.byteLength(value)));
      const perPiece = Math.max(1, Math.floor(headerBytesMax / length));
      const pieces = Math.ceil(values.length / perPiece);
      if (pieces === 0) group.create_attribute(name, new Float64Array(), [0], '<d');
      for (let piece = 0; piece < pieces; piece++) {
        const run = values.slice(piece * perPiece, (piece + 1) * perPiece);
        group.create_attribute(pieces === 1 ? name : `${name}${piece}`, run, [run.length], `S${length}`);
      }
    },
  };
}

function groupIn(group: hdf5.Group, name: string): hdf5.Group {
  return (group.get(name) as hdf5.Group | null) ?? group.create_group(name);
}

type Call = [stream: unknown, heap: Int8Array, offset: number, length: number, position: number];

interface Node {
  usedBytes: number;
  stream_ops: Record<string, unknown>;
  node_ops: Record<string, unknown>;
}

let files = 0;

/**
 * Mounts a descriptor in the library's virtual file system. The first file system error is saved, because the library
 * would reduce it to an errno.
 */
function mount({ FS }: typeof hdf5.Module, descriptor: number): { name: string; failure: () => Error | null } {
  const name = `/written-${files++}.h5`;
  FS.writeFile(name, new Uint8Array());
  const node = FS.lookupPath(name, {}).node as unknown as Node;
  let failure: Error | null = null;
  const orFailure = <T>(work: () => T): T => {
    try {
      return work();
    } catch (thrown) {
      failure ??= thrown as Error;
      const { ErrnoError } = FS as unknown as { ErrnoError: new (errno: number) => Error };
      throw new ErrnoError(inputOutputError);
    }
  };
  const bytesOf = (heap: Int8Array, offset: number, length: number): Uint8Array =>
    new Uint8Array(heap.buffer, heap.byteOffset + offset, length);
  node.stream_ops = {
    ...node.stream_ops,
    read: (...[, heap, offset, length, position]: Call) =>
      orFailure(() => readSync(descriptor, bytesOf(heap, offset, length), 0, length, position)),
    write: (...[, heap, offset, length, position]: Call) =>
      orFailure(() => {
        writeAt(descriptor, bytesOf(heap, offset, length), position);
        node.usedBytes = Math.max(node.usedBytes, position + length);
        return length;
      }),
  };
  node.node_ops = {
    ...node.node_ops,
    setattr: (_: unknown, { size }: { size?: number }) => {
      if (size === undefined) return;
      orFailure(() => ftruncateSync(descriptor, size));
      node.usedBytes = size;
    },
  };
  return { name, failure: () => failure };
}

/** The error number EIO in the library's own C library. */
const inputOutputError = 29;
