// A simulated trainer's side of the collective. It uses the production exchange (frames, NACKs, bitmaps, shared
// buffers), and runs the compute thread's steps sequentially. Chunks are tiny, so a few numbers span several slices and
// chunks.

import { identity64, stateTransferStage } from '@thaw/common/wire/frames/frame.ts';
import { announcementOf, broadcastAnnouncement } from '@thaw/trainer/collective/announce.ts';
import type { Generation, ShardContribution } from '@thaw/trainer/collective/collective.ts';
import type { GeometryOptions } from '@thaw/trainer/collective/core/geometry.ts';
import type { Outcome } from '@thaw/trainer/collective/core/outcome.ts';
import type { MachineMemory } from '@thaw/trainer/collective/machine-memory.ts';
import type { FromHost, Opening, ToHost } from '@thaw/trainer/collective/messages.ts';
import { type OpenExchange, openExchange } from '@thaw/trainer/collective/open-exchange.ts';
import {
  allocate,
  buffers,
  bufferWords,
  gradientVector,
  type SharedMemory,
  stepBuffers,
  vectorsWith,
  wordVector,
} from '@thaw/trainer/collective/shared-buffers.ts';
import type { StageTensors } from './small-model.ts';
import type { TrainerProcess } from './trainer-process.ts';

const smallCut: GeometryOptions = { sliceBytesMin: 48, frameBytes: 32, windowChunks: 2, maxPendingBytes: 1024 * 1024 };
/** The chunking for state transfer. A state has a few hundred numbers. */
const stateCut: GeometryOptions = { ...smallCut, sliceBytesMin: 768, frameBytes: 512 };

function cutOf({ stage }: Pick<Wanted, 'stage'>): GeometryOptions {
  return stage === stateTransferStage ? stateCut : smallCut;
}
const uid = '01SIM';

export interface Wanted {
  readonly generation: Generation;
  readonly self: number;
  readonly stage: number;
  readonly tensors: Pick<StageTensors, 'layout' | 'tensorSet'>;
  /** The member that broadcasts; null where gradients are exchanged. */
  readonly sender: number | null;
}

type Begin = Extract<ToHost, { kind: 'begin' }>;

interface Opened extends Wanted {
  readonly opening: Opening;
  readonly host: OpenExchange;
}

export interface Reduced extends Outcome {
  readonly sums: Int32Array;
}

export class Exchange {
  readonly #owner: TrainerProcess;
  readonly #machine: MachineMemory | null;
  #memory: SharedMemory | null = null;
  #openings = 0;
  #opened: Opened | null = null;
  #reduced: Reduced | null = null;
  /** The names of the members that the step is waiting for. */
  waitingFor = '';

  constructor(owner: TrainerProcess) {
    this.#owner = owner;
    this.#machine = owner.world.machines.machineOf(owner);
  }

  isOpenFor({ generation, stage, tensors }: Wanted): boolean {
    const opened = this.#opened;
    const isSame = opened?.generation.number === generation.number && opened.stage === stage;
    return isSame && opened?.tensors.tensorSet === tensors.tensorSet;
  }

  open(wanted: Wanted): void {
    this.close();
    const { generation, self, stage, tensors, sender } = wanted;
    const { layout, tensorSet } = tensors;
    const shards = generation.shardOwners.length;
    const memory = this.#allocate(layout.length, shards);
    this.#memory = memory;
    const place = { generation, stage, self, memory, layout, tensorSet, shards, sender };
    const opening = { opening: ++this.#openings, bits: 32 as const, ...place };
    this.#opened = { ...wanted, opening, host: this.#hostOf(opening) };
  }

  #allocate(length: number, shards: number): SharedMemory {
    const memory = allocate({ length, shards }, this.#memory, { createFile: () => null });
    const isOld = memory.kernel === this.#memory?.kernel;
    return isOld ? memory : { ...memory, file: this.#owner.world.machines.lend(this.#owner, memory) };
  }

  close(): void {
    this.#opened?.host.leave();
    this.#opened = null;
    this.#reduced = null;
  }

  opened(): Wanted {
    return this.#opened as Opened;
  }

  gradientAt(number: number): Float32Array {
    return gradientVector((this.#opened as Opened).opening.memory, number);
  }

  contribute(step: number, acknowledgedPlan: number, shards: readonly ShardContribution[]): void {
    const { opening, tensors, host } = this.#opened as Opened;
    const gradients = shards.flatMap(({ gradient }) => gradient ?? []);
    const announcement = announcementOf({ ...tensors, machine: host.machine }, gradients, { shards, acknowledgedPlan });
    this.#begin({ step, announcement, gradients: vectorsWith(opening.memory, gradients) });
  }

  /** `words` is null on receivers. */
  broadcast(step: number, words: Int32Array | null): void {
    const { opening, tensors, host } = this.#opened as Opened;
    if (words) wordVector(opening.memory).set(words);
    this.#begin({
      step,
      announcement: broadcastAnnouncement({ ...tensors, machine: host.machine }, words !== null),
      gradients: words ? [0] : [],
    });
  }

  #begin(begun: Pick<Begin, 'step' | 'announcement' | 'gradients'>): void {
    const { opening, host } = this.#opened as Opened;
    const words = bufferWords(opening.memory, opening.generation.number);
    words.fill(buffers.given, begun.step);
    words.share(buffers.given, begun.step);
    host.begin({ kind: 'begin', opening: opening.opening, shards: [], ...begun });
  }

  /** Null while something is missing. */
  resultOf(step: number): Reduced | null {
    return this.#reduced?.step === step ? this.#reduced : null;
  }

  #hostOf(opening: Opening): OpenExchange {
    const { world, incarnation, welcome } = this.#owner;
    return openExchange(world.frames.transportOf(this.#owner, opening.generation.members), {
      uid,
      runToken: identity64(welcome?.runToken ?? '', 'run token'),
      incarnation: identity64(incarnation, 'incarnation'),
      opening,
      machineMemory: this.#machine,
      tell: (message) => this.#told(message),
      fail: (thrown) => this.#owner.fail(thrown),
      onWaiting: (who) => {
        this.waitingFor = who;
      },
      onRefused: (reason, count) => world.journal.refused(reason, count),
      timer: { now: () => this.#owner.now(), every: (milliseconds, happen) => this.#every(milliseconds, happen) },
      geometry: cutOf(opening),
    });
  }

  #told(message: FromHost): void {
    const opened = this.#opened;
    if (!opened || !('opening' in message) || message.opening !== opened.opening.opening) return;
    if (message.kind !== 'done') return;
    const { outcome } = message;
    this.#reduced = { ...outcome, sums: stepBuffers(opened.opening.memory, outcome.step).sums };
  }

  #every(milliseconds: number, happen: () => void): () => void {
    let isOver = false;
    const again = (): void =>
      this.#owner.after(milliseconds, () => {
        if (isOver) return;
        this.#opened?.host.drained(); // a link may have changed
        happen();
        again();
      });
    again();
    return () => {
      isOver = true;
    };
  }
}
