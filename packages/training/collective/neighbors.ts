// Shared-memory transport between peers on one machine. The sender "lends" a chunk: the frame still goes through the
// broker, but contains only the chunk's location (the loan). An unreadable chunk counts as lost, and retransmissions
// always carry the data inline. Parts and sums stay valid until all members have announced the step after next, by
// which time every reader has added them. A member excluded from the next generation may read too late, so the memory
// is labeled with its step, and readers check the label before and after reading.

import { type Frame, type FrameHeader, phases, type Refusal } from '@thaw/common/wire/frames/frame.ts';
import { decodeLoan, encodeLoan, type Loan } from '@thaw/common/wire/frames/loan.ts';
import { type Borrow, borrowNothing } from './core/exchange.ts';
import type { Geometry } from './core/geometry.ts';
import type { Sending } from './core/outgoing.ts';
import type { MachineMemory } from './machine-memory.ts';
import { filePosition, labelIn, labels, type SharedMemory, windowsIn } from './shared-buffers.ts';

export interface NeighborsOptions {
  /** Access to the memory files of this machine; null: nothing is lent or read. */
  readonly machineMemory: MachineMemory | null;
  readonly memory: SharedMemory;
  /** The generation and the stage that the steps belong to. */
  readonly scope: Pick<FrameHeader, 'generation' | 'stage'>;
  readonly rank: number;
  readonly geometry: Geometry;
  /** The machine ID that a member announced; 0 if unknown. */
  machineOf(member: number): bigint;
}

export interface Neighbors {
  /** The machine ID that this member announces. */
  readonly machine: bigint;
  /**
   * Labels the memory with this step, invalidating the step it held. Call it before writing parts or sums; idempotent.
   */
  claim(step: number): void;
  /** Returns the chunk's encoded location, or null if any recipient cannot read this member's memory. */
  lend(sending: Sending): Uint8Array | null;
  /** Gives access to the chunks that a frame lends. */
  readonly borrow: Borrow;
  close(): void;
}

const elementBytes = 4;

export function neighborsOf(options: NeighborsOptions): Neighbors {
  const { machineMemory, memory, scope, rank, geometry, machineOf } = options;
  const { members, chunkElements } = geometry;
  const { file } = memory;
  if (machineMemory === null || file === null) return noNeighbors;
  const { machine } = machineMemory;
  const peerMemory = machineMemory.open(windowsIn(memory), chunkElements * elementBytes);

  const isLocal = (member: number): boolean => member === rank || machineOf(member) === machine;
  const areLocal = (to: Sending['to']): boolean => {
    if (to !== 'everyone') return isLocal(to);
    for (let member = 0; member < members; member++) if (!isLocal(member)) return false;
    return true;
  };
  const holdsStep = (loan: Loan, { generation, stage, step }: Frame): boolean => {
    const label = peerMemory.view(loan, labels.position(step), labels.words * elementBytes);
    return Atomics.load(label, 0) === generation && label[1] === stage && label[2] === step;
  };
  return {
    machine,
    claim(step) {
      const label = labelIn(memory, step);
      label[2] = step;
      label[1] = scope.stage;
      Atomics.store(label, 0, scope.generation);
    },
    lend({ to, frame, isRetransmission }) {
      const { phase, step, offset } = frame;
      if (isRetransmission || (phase !== phases.part && phase !== phases.sum) || !areLocal(to)) return null;
      const start = filePosition(memory, phase === phases.part ? 'parts' : 'sums', step);
      return encodeLoan({ pid: process.pid, ...file, position: start + offset * elementBytes });
    },
    borrow(frame) {
      return orRefusal(frame, () => {
        const loan = decodeLoan(frame.payload);
        if (!holdsStep(loan, frame)) throw new Error(`step ${frame.step} has been overwritten`);
        return {
          chunk({ start, end }) {
            const position = loan.position + (start - frame.offset) * elementBytes;
            return orRefusal(frame, () => peerMemory.view(loan, position, (end - start) * elementBytes));
          },
          isStillValid: () => holdsStep(loan, frame),
        };
      });
    },
    close: () => peerMemory.close(),
  };
}

function orRefusal<T>({ source }: Frame, read: () => T): T | Refusal {
  try {
    return read();
  } catch (thrown) {
    return { refused: 'unreadable', message: `cannot read the memory of member ${source}: ${thrown}` };
  }
}

const noNeighbors: Neighbors = {
  machine: 0n,
  claim: () => undefined,
  lend: () => null,
  borrow: borrowNothing,
  close: () => undefined,
};
