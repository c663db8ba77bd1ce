// Partitions the gradient vector for one generation into slices, each summed by its owner, and chunks, each sent as one
// frame. The partition is a pure function of the vector length and the members' nodes, so all members agree on it. With
// two members, both own and sum the whole vector. That moves as many bytes as reduce-scatter plus all-gather, and saves
// a round trip. A member's *part* is its contribution to the sum: the quantized gradients of its own shards.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { payloadBytesMax } from '@thaw/common/wire/frames/frame.ts';

export interface Slice {
  /** Members that sum this slice, in ascending order. */
  readonly owners: readonly number[];
  /** In a two-level reduction, the member that sums the slice on each node. The owner is one of them. */
  readonly relays?: readonly number[];
  readonly start: number;
  readonly end: number;
  readonly chunks: number;
  /** Index of this slice's first chunk among all chunks. */
  readonly firstChunk: number;
}

export interface Geometry {
  readonly length: number;
  readonly members: number;
  /** The members on each node. All count as one node if any node is unknown. */
  readonly nodes: readonly (readonly number[])[];
  /** The only member that contributes values (a broadcast), or null if any member may contribute. */
  readonly sender: number | null;
  readonly slices: readonly Slice[];
  readonly chunkElements: number;
  readonly chunks: number;
  /** Send window, in chunks per slice: chunk c + windowChunks is sent once chunk c is acknowledged. */
  readonly windowChunks: number;
}

export interface GeometryOptions {
  /** Minimum size of a slice. Slices smaller than one frame would only increase the number of frames. */
  readonly sliceBytesMin: number;
  /** Largest frame payload; at most payloadBytesMax. */
  readonly frameBytes: number;
  /** Maximum send window. It is reduced if 2 (N-1) windows would fill the broker's buffer for one receiver. */
  readonly windowChunks: number;
  /** The broker's limit on bytes waiting for one client; nats-server's default is 64 MiB. */
  readonly maxPendingBytes: number;
  /** Bytes per element on the wire; default 4. */
  readonly elementBytes?: number;
  /** The name of each member's node. */
  readonly nodes?: readonly (string | undefined)[];
}

export const geometryDefaults: GeometryOptions = {
  sliceBytesMin: payloadBytesMax,
  frameBytes: payloadBytesMax,
  windowChunks: 8,
  maxPendingBytes: 64 * 1024 * 1024,
};

/** Across nodes, slices may be this many times smaller: an overloaded link costs more than additional frames. */
const networkSliceFactor = 16;
const elementBytesDefault = 4;
const windowChunksWanted = 2;
const frameBytesMin = 4096;

/** Partitions a vector of `length` elements. With a `sender` (broadcast), that member owns the only slice. */
export function geometryOf(
  length: number,
  members: number,
  options: GeometryOptions = geometryDefaults,
  sender: number | null = null,
): Geometry {
  const nodes = nodesOf(members, options);
  const owners = sender !== null && length > 0 ? [{ owners: [sender] }] : ownersOf(length, nodes, options);
  const { chunkElements, windowChunks } = windowFor(Math.max(members, owners.length), options);
  const startOf = (slice: number): number => roundDown((length * slice) / owners.length);
  const slices: Slice[] = [];
  let firstChunk = 0;
  for (const [slice, sliceOwners] of owners.entries()) {
    const start = startOf(slice);
    const end = slice + 1 < owners.length ? startOf(slice + 1) : length;
    const chunks = Math.ceil((end - start) / chunkElements);
    slices.push({ ...sliceOwners, start, end, chunks, firstChunk });
    firstChunk += chunks;
  }
  return { length, members, nodes, sender, slices, chunkElements, chunks: firstChunk, windowChunks };
}

function nodesOf(members: number, { nodes = [] }: GeometryOptions): number[][] {
  const everyone = Array.from({ length: members }, (_, member) => member);
  if (!everyone.every((member) => nodes[member])) return [everyone];
  return [...new Set(nodes)].map((node) => everyone.filter((member) => nodes[member] === node));
}

/** The owners of each slice. Nodes own equal shares however many members they have, which balances their links. */
function ownersOf(
  length: number,
  nodes: Geometry['nodes'],
  { sliceBytesMin, elementBytes = elementBytesDefault }: GeometryOptions,
): readonly Pick<Slice, 'owners' | 'relays'>[] {
  const members = nodes.flat().length;
  if (length === 0) return [];
  if (members === 2) return [{ owners: [0, 1] }];
  const slicesMax = Math.ceil((length * elementBytes) / sliceBytesMin);
  if (nodes.length === 1)
    return Array.from({ length: Math.min(members, slicesMax) }, (_, owner) => ({ owners: [owner] }));
  const perNode = Math.min(Math.max(...nodes.map((node) => node.length)), Math.ceil(slicesMax / nodes.length));
  const slices = Math.min(
    nodes.length * perNode,
    Math.ceil((length * elementBytes * networkSliceFactor) / sliceBytesMin),
    Math.ceil(length / 2),
  );
  return Array.from({ length: slices }, (_, slice) => {
    const relays = nodes.map((node) => node[Math.floor(slice / nodes.length) % node.length] as number);
    return { owners: [relays[slice % nodes.length] as number], ...(nodes.length < members && { relays }) };
  });
}

/**
 * Rounds down to an even element, so that slices and chunks are 8-byte aligned like received payloads.
 */
function roundDown(element: number): number {
  return Math.floor(element / 2) * 2;
}

/** The largest frame and window for which 2 (N-1) x window x frame is at most a quarter of the broker's buffer. */
function windowFor(members: number, options: GeometryOptions): { chunkElements: number; windowChunks: number } {
  const { elementBytes = elementBytesDefault } = options;
  const inFlightBytesMax = options.maxPendingBytes / 4;
  const peers = Math.max(1, 2 * (members - 1));
  let frameBytes = options.frameBytes;
  while (frameBytes > frameBytesMin && peers * windowChunksWanted * frameBytes > inFlightBytesMax) frameBytes /= 2;
  const fitting = Math.floor(inFlightBytesMax / (peers * frameBytes));
  const windowChunks = Math.max(1, Math.min(options.windowChunks, fitting));
  return { chunkElements: Math.max(1, Math.floor(frameBytes / elementBytes)), windowChunks };
}

export interface ChunkBounds {
  readonly start: number;
  readonly end: number;
}

export function chunkBounds({ chunkElements }: Geometry, slice: Slice, chunk: number): ChunkBounds {
  const start = slice.start + chunk * chunkElements;
  return { start, end: Math.min(slice.end, start + chunkElements) };
}

export interface ChunkLocation extends ChunkBounds {
  readonly slice: number;
  readonly chunk: number;
}

/** The order in which a member quantizes and sends its parts: chunk by chunk over all slices, its own slice last. */
export function sendOrder(geometry: Geometry, rank: number): ChunkLocation[] {
  const { slices } = geometry;
  const order: ChunkLocation[] = [];
  const rounds = Math.max(0, ...slices.map(({ chunks }) => chunks));
  for (let chunk = 0; chunk < rounds; chunk++) {
    for (let i = 1; i <= slices.length; i++) {
      const index = (rank + i) % slices.length;
      const slice = slices[index];
      if (slice && chunk < slice.chunks) order.push({ slice: index, chunk, ...chunkBounds(geometry, slice, chunk) });
    }
  }
  return order;
}

export function locationAt(geometry: Geometry, slice: number, chunk: number): ChunkLocation {
  const found = geometry.slices[slice];
  invariant(found !== undefined, `slice ${slice} of ${geometry.slices.length}`);
  return { slice, chunk, ...chunkBounds(geometry, found, chunk) };
}
