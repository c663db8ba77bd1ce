// The compute thread's side of the collective. It measures the gradient magnitudes, passes them to the comms thread,
// and waits on a message port for the sums.

import { setImmediate as turn } from 'node:timers/promises';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { collectGarbage, collectGarbageLater } from '@thaw/common/system/collect-garbage.ts';
import { prefault } from '@thaw/common/tensors/prefault.ts';
import type { Announcement } from '@thaw/common/wire/frames/announcement.ts';
import { announcementOf, broadcastAnnouncement } from './announce.ts';
import type { Collective, OpenOptions, StepContribution, StepResult, SummedGradients } from './collective.ts';
import { outcomeOf } from './core/outcome.ts';
import { scaleOf } from './core/scale.ts';
import type { StepBuffers } from './core/step-record.ts';
import { attachKernelMemory, loadVectorKernels } from './core/vector-kernels.ts';
import { loadMemoryFiles } from './memory-file.ts';
import type { FromServer, ToServer } from './messages.ts';
import {
  allocate,
  type BufferWords,
  buffers,
  bufferWords,
  gradientVector,
  type SharedMemory,
  stepBuffers,
  type VectorSize,
  vectorsWith,
  wordVector,
} from './shared-buffers.ts';

interface Opened extends OpenOptions {
  readonly machine: bigint;
  /** Sequence number of the open() call. Replies with another number are stale. */
  readonly opening: number;
  readonly memory: SharedMemory;
  /** The state words that control which thread may access each shared buffer. */
  readonly words: BufferWords;
}

interface Waiter<T> {
  resolve(value: T): void;
  reject(error: ThawError): void;
}

interface Pending extends Waiter<StepResult> {
  readonly step: number;
  readonly summed: SummedGradients | undefined;
}

/** The compute thread's end of a MessageChannel. */
export interface ClientPort {
  on(event: 'message', listener: (message: FromServer) => void): unknown;
  postMessage(message: ToServer): void;
  ref(): void;
  unref(): void;
}

/** The client's use of memory and of the event loop, which the simulator replaces. */
export interface ClientSystem {
  allocate(size: VectorSize, reuse: SharedMemory | null): SharedMemory;
  collectGarbage(): void;
  collectGarbageLater(): void;
  turn(): Promise<void>;
}

const nodeSystem: ClientSystem = { allocate, collectGarbage, collectGarbageLater, turn };

interface State extends ClientSystem {
  readonly port: ClientPort;
  opened: Opened | null;
  /** Memory that was reserved or used by the last open(). The next open() reuses it if it is large enough. */
  memory: SharedMemory | null;
  /** Number of open() calls so far. */
  openings: number;
  failure: ThawError | null;
  /** Pending open() calls, which wait for the machine ID. */
  readonly opening: Waiter<bigint>[];
  readonly closing: Waiter<void>[];
  exchange: Pending | null;
}

/**
 * The collective over a port; startCollectiveServer serves the other end. Throws EngineUnavailable, see
 * loadVectorKernels.
 */
export function collectiveClient(port: ClientPort, system = nodeSystem): Collective {
  loadVectorKernels();
  loadMemoryFiles();
  const state: State = {
    ...system,
    port,
    opened: null,
    memory: null,
    openings: 0,
    failure: null,
    opening: [],
    closing: [],
    exchange: null,
  };
  port.on('message', (message: FromServer) => received(state, message));
  port.unref();
  return {
    reserve: (size, gradients) => reserve(state, size, gradients),
    open: (options) => open(state, options),
    gradientAt: (number) => gradientAt(state, number),
    exchange: (local) => exchange(state, local),
    broadcast: (step, words) => broadcast(state, step, words),
    close: () => close(state),
  };
}

function reserve(state: State, size: VectorSize, gradients: number): void {
  const memory = state.allocate(size, state.memory);
  if (memory.kernel !== state.memory?.kernel) {
    for (const step of [0, 1]) Object.values(stepBuffers(memory, step)).forEach(prefault);
  }
  for (let number = 0; number < gradients; number++) prefault(gradientVector(memory, number));
  state.memory = memory;
}

async function open(state: State, options: OpenOptions): Promise<void> {
  abandon(state, 'the collective was reopened');
  const { layout, generation, stage, rank, shards, tensorSet, sender = null } = options;
  const bits = sender === null ? (options.bits ?? 32) : 32;
  // Broadcast data uses the memory of one gradient.
  const memory = state.allocate({ length: layout.length, shards: sender === null ? shards : 1 }, state.memory);
  attachKernelMemory(memory.kernel, 0);
  const opening = ++state.openings;
  const words = bufferWords(memory, generation.number);
  const shared = { opening, generation, stage, rank, layout, tensorSet, shards, bits, sender, memory };
  const machine = await request(state, state.opening, { kind: 'open', opening: shared });
  const isNewMemory = state.memory !== null && state.memory.kernel !== memory.kernel;
  state.memory = memory;
  state.opened = { ...options, machine, opening, memory, words };
  if (isNewMemory) state.collectGarbage();
}

function gradientAt({ opened, exchange: pending }: State, number: number): Float32Array {
  invariant(
    opened !== null && pending === null,
    'gradients may only be written while the collective is open and no exchange is in progress',
  );
  return gradientVector(opened.memory, number);
}

function exchange(state: State, local: StepContribution): Promise<StepResult> {
  const { opened } = state;
  invariant(opened !== null, 'exchange before open');
  const { memory, words, layout } = opened;
  const gradients = local.shards.flatMap(({ gradient }) => gradient ?? []);
  invariant(
    gradients.every((gradient) => gradient.length === layout.length),
    `step ${local.step} has gradients of length ${gradients.map(({ length }) => length)}; expected ${layout.length}`,
  );
  const { step, summed } = local;
  const announcement = announcementOf(opened, gradients, local);
  if (summed && opened.generation.members.length === 1) return localResult(state, opened, step, announcement);
  words.fill(buffers.given, step);
  if (summed)
    return begin(state, opened, { step, announcement, gradients: [], shards: [], pieceEnds: summed.pieceEnds }, summed);
  return begin(state, opened, {
    step,
    announcement,
    gradients: vectorsWith(memory, gradients),
    shards: local.shards.flatMap(({ gradient, shard }) => (gradient ? [shard] : [])),
  });
}

/** The result of a single member that keeps its sum. */
async function localResult(state: State, opened: Opened, step: number, own: Announcement): Promise<StepResult> {
  // Like any exchange, this lets the compute thread receive its messages once per step.
  await state.turn();
  if (state.failure) throw state.failure;
  const scale = scaleOf([own.maxima], { ...opened, tensors: own.maxima.length });
  return {
    ...outcomeOf(step, scale, [own]),
    sums: new Int32Array(0),
    isLocal: true,
    seconds: { announce: 0, reduce: 0 },
    bytes: { sent: 0, received: 0 },
  };
}

async function broadcast(state: State, step: number, words: Int32Array): Promise<void> {
  const { opened } = state;
  invariant(opened?.sender !== undefined, 'broadcast without a sender');
  invariant(words.length <= opened.layout.length, `${words.length} words; at most ${opened.layout.length} fit`);
  const isSender = opened.sender === opened.rank;
  opened.words.fill(buffers.given, step);
  if (isSender) wordVector(opened.memory).set(words);
  const announcement = broadcastAnnouncement(opened, isSender);
  const { sums } = await begin(state, opened, { step, announcement, gradients: isSender ? [0] : [], shards: [] });
  if (!isSender) words.set(sums.subarray(0, words.length));
}

type Begun = Omit<Extract<ToServer, { kind: 'begin' }>, 'kind' | 'opening'>;

function begin(state: State, { opening, words }: Opened, begun: Begun, summed?: SummedGradients): Promise<StepResult> {
  const { step } = begun;
  invariant(state.exchange === null, `exchange of step ${step} started while another is in progress`);
  words.share(buffers.given, step);
  return new Promise((resolve, reject) => {
    if (state.failure) return reject(state.failure);
    state.exchange = { resolve, reject, step, summed };
    post(state, { kind: 'begin', opening, ...begun });
  });
}

async function close(state: State): Promise<void> {
  const isOpen = state.opened !== null || state.opening.length > 0;
  abandon(state, 'the collective was closed');
  if (!isOpen || state.failure) return;
  Object.assign(state, { opened: null, memory: null });
  await request(state, state.closing, { kind: 'close' });
  state.collectGarbageLater();
}

/** Cancels any pending open() and exchange. */
function abandon(state: State, because: string): void {
  const { exchange: pending } = state;
  state.exchange = null;
  for (const waiter of state.opening.splice(0)) {
    waiter.reject(new ThawError('Cancelled', `opening the collective was canceled: ${because}`));
  }
  pending?.reject(new ThawError('Cancelled', `the exchange of step ${pending.step} was canceled: ${because}`));
}

function received(state: State, message: FromServer): void {
  const isCurrent = !('opening' in message) || message.opening === state.openings;
  if (!isCurrent) return;
  switch (message.kind) {
    case 'opened':
      state.opening.shift()?.resolve(message.machine);
      break;
    case 'closed':
      state.closing.shift()?.resolve();
      break;
    case 'scaled':
      copyPieces(state, message, (summed, { parts }) => writeParts(state, message, summed, parts));
      break;
    case 'reduced':
      copyPieces(state, message, (summed, { sums }) => summed.read?.(message.piece, sums));
      break;
    case 'done':
      finish(state, message);
      break;
    case 'failed':
      fail(state, new ThawError(errorCodeOf(message.code), message.message));
      break;
  }
  if (!isWaiting(state)) state.port.unref();
}

/** Lets the caller of a pending exchange copy from or to the step's buffers. */
function copyPieces(
  state: State,
  { step }: { readonly step: number },
  copy: (summed: SummedGradients, buffers: StepBuffers) => void,
): void {
  const { opened, exchange: pending } = state;
  if (!opened || pending?.step !== step || !pending.summed) return;
  try {
    copy(pending.summed, stepBuffers(opened.memory, step));
  } catch (thrown) {
    fail(state, toThawError(thrown));
  }
}

function writeParts(
  state: State,
  scaled: Extract<FromServer, { kind: 'scaled' }>,
  summed: SummedGradients,
  parts: Int32Array,
): void {
  const { opening, step, exponents, order } = scaled;
  for (const [index, piece] of order.entries()) {
    if (!summed.write(piece, exponents, parts)) return;
    post(state, { kind: 'written', opening, step, pieces: index + 1 });
  }
}

function finish(state: State, { outcome, seconds, bytes }: Extract<FromServer, { kind: 'done' }>): void {
  const { opened, exchange: pending } = state;
  if (!opened || pending?.step !== outcome.step) return;
  state.exchange = null;
  const { sums } = stepBuffers(opened.memory, outcome.step);
  pending.resolve({ ...outcome, sums, seconds, bytes });
}

function fail(state: State, failure: ThawError): void {
  state.failure ??= failure;
  for (const waiter of state.opening.splice(0)) waiter.reject(state.failure);
  // close() succeeds after a failure, because nothing is open anymore.
  for (const waiter of state.closing.splice(0)) waiter.resolve();
  state.exchange?.reject(state.failure);
  state.exchange = null;
}

function request<T>(state: State, waiters: Waiter<T>[], message: ToServer): Promise<T> {
  return new Promise((resolve, reject) => {
    if (state.failure) return reject(state.failure);
    waiters.push({ resolve, reject });
    post(state, message);
  });
}

function post(state: State, message: ToServer): void {
  if (isWaiting(state)) state.port.ref();
  state.port.postMessage(message);
}

function isWaiting({ opening, closing, exchange: pending }: State): boolean {
  return opening.length > 0 || closing.length > 0 || pending !== null;
}
