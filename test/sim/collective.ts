// A simulated trainer's collective: the production client and exchange, joined by a port in virtual time instead of two
// threads. Chunks are tiny, so a few numbers span several slices and chunks.

import { identity64, stateTransferStage } from '@thaw/common/wire/frames/frame.ts';
import { type ClientSystem, collectiveClient } from '@thaw/training/collective/client.ts';
import type { Collective } from '@thaw/training/collective/collective.ts';
import type { GeometryOptions } from '@thaw/training/collective/core/geometry.ts';
import type { FromServer, Opening, ToServer } from '@thaw/training/collective/messages.ts';
import { type OpenExchange, openExchange } from '@thaw/training/collective/open-exchange.ts';
import { allocate } from '@thaw/training/collective/shared-buffers.ts';
import type { TrainerProcess } from './trainer-process.ts';

const smallCut: GeometryOptions = { sliceBytesMin: 48, frameBytes: 32, windowChunks: 2, maxPendingBytes: 1024 * 1024 };
/** The chunking for state transfer. A state has a few hundred numbers. */
const stateCut: GeometryOptions = { ...smallCut, sliceBytesMin: 768, frameBytes: 512 };
const openMilliseconds = 1;

export class SimulatedCollective {
  readonly client: Collective;
  /** The names of the members that the exchange is waiting for. */
  waitingFor = '';
  readonly #owner: TrainerProcess;
  #exchange: OpenExchange | null = null;
  #onMessage: (message: FromServer) => void = () => undefined;

  constructor(owner: TrainerProcess) {
    this.#owner = owner;
    const port = {
      on: (_: 'message', listener: (message: FromServer) => void) => {
        this.#onMessage = listener;
      },
      postMessage: (message: ToServer) => owner.unlessClosing(0, () => this.#received(message)),
      ref: () => undefined,
      unref: () => undefined,
    };
    this.client = collectiveClient(port, this.#system());
  }

  leave(): void {
    this.#exchange?.leave();
    this.#exchange = null;
  }

  #system(): ClientSystem {
    const owner = this.#owner;
    return {
      allocate(size, reuse) {
        const memory = allocate(size, reuse, { createFile: () => null });
        return memory.kernel === reuse?.kernel ? memory : { ...memory, file: owner.world.machines.lend(owner, memory) };
      },
      collectGarbage: () => undefined,
      collectGarbageLater: () => undefined,
      turn: () => owner.sleep(0),
    };
  }

  #received(message: ToServer): void {
    if (message.kind === 'open') {
      this.leave();
      this.#exchange = this.#open(message.opening);
      this.#post(
        { kind: 'opened', opening: message.opening.opening, machine: this.#exchange.machine },
        openMilliseconds,
      );
    } else if (message.kind === 'close') {
      this.leave();
      this.#post({ kind: 'closed' });
    } else this.#exchange?.receive(message);
  }

  #post(message: FromServer, milliseconds = 0): void {
    this.#owner.unlessClosing(milliseconds, () => this.#onMessage(message));
  }

  #open(opening: Opening): OpenExchange {
    const owner = this.#owner;
    const { world, incarnation, welcome } = owner;
    return openExchange(world.frames.transportOf(owner, opening.generation.members), {
      uid: '01SIM',
      runToken: identity64(welcome?.runToken ?? '', 'run token'),
      incarnation: identity64(incarnation, 'incarnation'),
      opening,
      machineMemory: world.machines.machineOf(owner),
      post: (message) => this.#post(message),
      fail: (thrown) => owner.fail(thrown),
      onWaiting: (who) => {
        this.waitingFor = who;
      },
      onRefused: (reason, count) => world.journal.refused(reason, count),
      timer: { now: () => owner.now(), every: (milliseconds, happen) => this.#every(milliseconds, happen) },
      geometry: opening.stage === stateTransferStage ? stateCut : smallCut,
    });
  }

  #every(milliseconds: number, happen: () => void): () => void {
    let isOver = false;
    const again = (): void =>
      this.#owner.after(milliseconds, () => {
        if (isOver) return;
        this.#exchange?.drained(); // a link may have changed
        happen();
        again();
      });
    again();
    return () => {
      isOver = true;
    };
  }
}
