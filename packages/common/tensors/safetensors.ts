// The safetensors format: 8 bytes of header length, a JSON header, then the tensors' bytes. Written with sorted names
// and an aligned header, so that equal tensors give equal files. A hostile header is refused before memory is taken.
// Format: https://huggingface.co/docs/safetensors

import { viewBytes } from '../data/view-bytes.ts';
import { invariant, ThawError } from '../errors/thaw-error.ts';
import { compareNames } from '../text/compare-names.ts';
import { isFields } from '../text/parsed-fields.ts';
import { bytePieces, type FloatType, floatsOfBytes, storedFormOf } from './large-tensor.ts';
import { elementsOf } from './tensor.ts';

export type TensorData = Float32Array | Int32Array | Float64Array | BigInt64Array;

export interface NamedTensor<Data extends TensorData = TensorData> {
  readonly shape: readonly number[];
  readonly data: Data;
}

export interface SafetensorsFile {
  readonly tensors: ReadonlyMap<string, NamedTensor>;
  readonly metadata: Readonly<Record<string, string>>;
}

const headerBytesMax = 64 * 1024 * 1024;
const alignment = 8;
/** The byte alignment at which TensorFlow can use a tensor in place, without copying. */
export const engineAlignment = 64;

const types = { F32: Float32Array, I32: Int32Array, F64: Float64Array, I64: BigInt64Array } as const;
type TypeName = keyof typeof types | FloatType;

/** Returns whether the type is a 16-bit float, which is read as float32. */
const isHalf = (type: string): type is 'F16' | 'BF16' => type === 'F16' || type === 'BF16';

function typeName(data: TensorData): TypeName {
  if (data instanceof Float32Array) return 'F32';
  if (data instanceof Int32Array) return 'I32';
  return data instanceof Float64Array ? 'F64' : 'I64';
}

type Tensors = ReadonlyMap<string, NamedTensor>;
type Metadata = Readonly<Record<string, string>>;

/** The bytes of tensors whose data is in `blank` stay zero and untouched, for the caller to fill. */
export function writeSafetensors(
  tensors: Tensors,
  metadata: Metadata = {},
  blank: ReadonlySet<TensorData> = new Set(),
): Uint8Array<ArrayBuffer> {
  return joined(planFile(tensors, metadata), blank);
}

/**
 * Streams a file whose large tensors keep their stored dtypes, aligned for memory mapping. A chunk is valid only until
 * the next is requested.
 */
export function piecesAsStored(tensors: Tensors): Iterable<Uint8Array> {
  return piecesOf(planFile(tensors, {}, { isAsStored: true }));
}

/**
 * Streams a float32 file, aligned for memory mapping. Tensors are materialized one at a time, and a chunk is valid only
 * until the next is requested.
 */
export function safetensorsPieces(tensors: Tensors, metadata: Metadata): Iterable<Uint8Array> {
  return piecesOf(planFile(tensors, metadata, { isReordered: true }));
}

/** Returns the size in bytes of the file that writeSafetensors would produce. */
export function safetensorsLength(tensors: Tensors, metadata: Metadata = {}): number {
  return planFile(tensors, metadata).length;
}

interface PlannedFile {
  /** All bytes before the first tensor. */
  readonly head: Uint8Array;
  /** The tensors in the file's order. */
  readonly tensors: readonly { readonly tensor: NamedTensor; readonly type: TypeName }[];
  readonly length: number;
}

interface FileForm {
  /** Whether large tensors keep the types that they are stored in. */
  readonly isAsStored?: boolean;
  /**
   * Whether tensors that would misalign later ones are moved to the end. The format allows no padding between tensors.
   */
  readonly isReordered?: boolean;
}

function planFile(named: Tensors, metadata: Metadata, { isAsStored, isReordered }: FileForm = {}): PlannedFile {
  const tensors = [...named.keys()].sort(compareNames).map((name) => {
    invariant(name !== '__metadata__', 'a tensor has the reserved name __metadata__');
    const tensor = named.get(name) as NamedTensor;
    const form = storedFormOf(tensor);
    const type = form ? (isAsStored ? form.type : 'F32') : typeName(tensor.data);
    const bytes = form ? elementsOf(tensor.shape) * (bytesPerElement(type) as number) : tensor.data.byteLength;
    return { name, tensor, type, bytes };
  });
  const misaligns = ({ bytes }: { readonly bytes: number }): number => Math.sign(bytes % engineAlignment);
  if (isReordered) tensors.sort((a, b) => misaligns(a) - misaligns(b));
  const entries: [string, unknown][] = [['__metadata__', metadata]];
  let offset = 0;
  for (const { name, tensor, type, bytes } of tensors) {
    entries.push([name, { dtype: type, shape: tensor.shape, data_offsets: [offset, offset + bytes] }]);
    offset += bytes;
  }
  const json = new TextEncoder().encode(JSON.stringify(Object.fromEntries(entries)));
  const multiple = isAsStored || isReordered ? engineAlignment : alignment;
  const head = new Uint8Array(Math.ceil((8 + json.length) / multiple) * multiple).fill(0x20);
  new DataView(head.buffer).setBigUint64(0, BigInt(head.length - 8), true);
  head.set(json, 8);
  return { head, tensors, length: head.length + offset };
}

function* piecesOf({ head, tensors }: PlannedFile): Iterable<Uint8Array> {
  yield head;
  for (const planned of tensors) yield* tensorPieces(planned);
}

function tensorPieces({ tensor, type }: PlannedFile['tensors'][number]): Iterable<Uint8Array> {
  if (!storedFormOf(tensor)) return [viewBytes(tensor.data)];
  return bytePieces(tensor as NamedTensor<Float32Array>, type as FloatType);
}

function joined({ head, tensors, length }: PlannedFile, blank: ReadonlySet<TensorData>): Uint8Array<ArrayBuffer> {
  const file = new Uint8Array(length);
  file.set(head);
  let at = head.length;
  for (const planned of tensors) {
    const isBlank = blank.size > 0 && blank.has(planned.tensor.data);
    for (const piece of tensorPieces(planned)) {
      if (!isBlank) file.set(piece, at);
      at += piece.length;
    }
  }
  return file;
}

export interface ReadOptions {
  /** Whether the caller hands over the bytes. Aligned tensors are then views instead of copies. */
  readonly isOwned?: boolean;
  /** Selects tensors to skip by name, regardless of their type. */
  readonly isIgnored?: (name: string) => boolean;
}

/** Reads a file. `what` names it in errors. Throws ModelInvalid. */
export function readSafetensors(
  file: Uint8Array,
  what: string,
  { isOwned = false, isIgnored }: ReadOptions = {},
): SafetensorsFile {
  const { entries, metadata } = readEntries(file, file.length, { what, isIgnored });
  const dataOf = isOwned ? ownedTensorOf : tensorOf;
  return { tensors: new Map(entries.map((entry) => [entry.name, dataOf(file, entry)])), metadata };
}

interface HeaderOptions {
  /** Names the file in errors. */
  readonly what: string;
  readonly isIgnored?: ReadOptions['isIgnored'] | undefined;
}

/**
 * Returns the tensor locations in a file of `length` bytes that must contain only floating-point tensors. `head` is at
 * least its first headBytesOf() bytes. Throws ModelInvalid.
 */
export function floatEntries(head: Uint8Array, length: number, options: HeaderOptions): Entry<FloatType>[] {
  return readEntries(head, length, options).entries.map(({ type, ...entry }) => {
    if (type === 'F32' || isHalf(type)) return { ...entry, type };
    throw invalid(`${options.what}: ${entry.name}`, 'another type', 'F32');
  });
}

function readEntries(head: Uint8Array, length: number, { what, isIgnored }: HeaderOptions) {
  const start = headBytesOf(head, length, what);
  let metadata: Metadata = {};
  const ranges: Range[] = [];
  const entries: Entry[] = [];
  for (const [name, entry] of Object.entries(headerOf(head.subarray(8, start), what))) {
    const location = `${what}: ${name}`;
    if (name === '__metadata__') metadata = metadataOf(entry, what);
    else if (isIgnored?.(name)) ranges.push(rangeOf(entry, location));
    else entries.push({ name, ...readEntry(length - start, entry, location) });
  }
  // Check before copying anything: overlapping entries could allocate many times the file's size.
  requireNoHoles([...ranges, ...entries.map(({ range }) => range)], length - start, what);
  const inFile = ({ range: [begin, end], ...entry }: Entry): Entry => ({
    ...entry,
    range: [start + begin, start + end],
  });
  return { entries: entries.map(inFile), metadata };
}

interface Entry<Type = TypeName> {
  readonly name: string;
  readonly type: Type;
  readonly shape: readonly number[];
  readonly range: Range;
}

type Range = readonly [begin: number, end: number];

/** Every byte belongs to exactly one tensor, as the format demands: nothing overlaps and nothing is hidden between. */
function requireNoHoles(ranges: Range[], length: number, what: string): void {
  let reached = 0;
  for (const [begin, end] of ranges.sort(([a, b], [c, d]) => a - c || b - d)) {
    if (begin !== reached) throw invalid(what, `a tensor at byte ${begin}`, `the next one at byte ${reached}`);
    reached = end;
  }
  if (reached !== length) throw invalid(what, `${length} bytes of tensors`, `${reached}`);
}

function metadataOf(entry: unknown, what: string): Readonly<Record<string, string>> {
  const isText = (value: unknown): boolean => typeof value === 'string';
  if (isFields(entry) && Object.values(entry).every(isText)) return entry as Record<string, string>;
  throw invalid(what, 'malformed __metadata__', 'an object with string values');
}

/** Reads a file that may hold floating-point tensors only, apart from those that `isIgnored` leaves out. */
export function readFloatTensors(
  file: Uint8Array,
  what: string,
  isIgnored?: (name: string) => boolean,
): ReadonlyMap<string, NamedTensor<Float32Array>> {
  return floatsOf(readSafetensors(file, what, { ...(isIgnored && { isIgnored }) }).tensors, what);
}

/** The tensors as floats. Throws ModelInvalid if one has another type. */
export function floatsOf(
  tensors: SafetensorsFile['tensors'],
  what: string,
): ReadonlyMap<string, NamedTensor<Float32Array>> {
  const floats = new Map<string, NamedTensor<Float32Array>>();
  for (const [name, { shape, data }] of tensors) {
    if (!(data instanceof Float32Array)) throw invalid(`${what}: ${name}`, 'another type', 'F32');
    floats.set(name, { shape, data });
  }
  return floats;
}

/**
 * Returns the offset of the first tensor, from the first eight bytes of a file of `length` bytes. Throws ModelInvalid.
 */
export function headBytesOf(first: Uint8Array, length: number, what: string): number {
  if (length < 8) throw invalid(what, `${length} bytes`, 'a safetensors file');
  const declared = new DataView(first.buffer, first.byteOffset).getBigUint64(0, true);
  if (declared <= BigInt(Math.min(headerBytesMax, length - 8))) return 8 + Number(declared);
  throw invalid(what, `a header of ${declared} bytes in a file of ${length}`, 'a complete safetensors file');
}

function headerOf(json: Uint8Array, what: string): Record<string, unknown> {
  try {
    const header: unknown = JSON.parse(new TextDecoder().decode(json));
    if (isFields(header)) return header;
  } catch {
    // reported below
  }
  throw invalid(what, 'a header that is not a JSON object', 'a safetensors file');
}

/** `length` is the size of the data section, which the entry's range is relative to. */
function readEntry(length: number, entry: unknown, what: string): Omit<Entry, 'name'> {
  const { dtype, shape } = (entry ?? {}) as Record<string, unknown>;
  const size = bytesPerElement(dtype);
  if (size === null) {
    throw invalid(what, `dtype ${JSON.stringify(dtype)}`, [...Object.keys(types), 'F16', 'BF16'].join(', '));
  }
  const [begin, end] = rangeOf(entry, what);
  if (!isSizes(shape)) throw invalid(what, 'a malformed entry', 'shape and data_offsets');
  const expected = size * elementsOf(shape);
  if (end > length || end - begin !== expected) {
    throw invalid(what, `bytes ${begin}..${end} of ${length}`, `${expected} bytes for shape [${shape}]`);
  }
  return { type: dtype as TypeName, shape, range: [begin, end] };
}

/** Returns the bytes per element, or null for an unsupported type. */
function bytesPerElement(dtype: unknown): number | null {
  const name = String(dtype);
  if (isHalf(name)) return 2;
  return Object.hasOwn(types, name) ? types[name as keyof typeof types].BYTES_PER_ELEMENT : null;
}

function rangeOf(entry: unknown, what: string): Range {
  const { data_offsets: offsets } = (entry ?? {}) as Record<string, unknown>;
  if (isSizes(offsets) && offsets.length === 2) return offsets as [number, number];
  throw invalid(what, 'a malformed entry', 'shape and data_offsets');
}

function tensorOf(bytes: Uint8Array, { type, shape, range: [begin, end] }: Entry): NamedTensor {
  if (isHalf(type)) return { shape, data: floatsOfBytes(bytes.subarray(begin, end), type) };
  // slice() would give a view where the bytes are a Buffer.
  const copy = new Uint8Array(bytes.subarray(begin, end));
  return { shape, data: new types[type](copy.buffer) };
}

function ownedTensorOf(bytes: Uint8Array, entry: Entry): NamedTensor {
  const { type, shape, range } = entry;
  const [begin, end] = range;
  if (isHalf(type)) return tensorOf(bytes, entry);
  const Type = types[type];
  const at = bytes.byteOffset + begin;
  if (at % Type.BYTES_PER_ELEMENT !== 0) return tensorOf(bytes, entry);
  return { shape, data: new Type(bytes.buffer as ArrayBuffer, at, (end - begin) / Type.BYTES_PER_ELEMENT) };
}

function isSizes(value: unknown): value is number[] {
  return Array.isArray(value) && value.every((size) => Number.isSafeInteger(size) && size >= 0);
}

function invalid(what: string, found: string, expected: string): ThawError {
  return new ThawError('ModelInvalid', `${what}: found ${found}; expected ${expected}`);
}
