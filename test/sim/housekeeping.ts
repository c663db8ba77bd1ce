// The coordinator's disk operations, each with its own delay: saving a checkpoint, reading the newest one, exporting,
// and garbage collection. Blobs are removed sequentially, and only if they are still unreferenced at that time.

import { chosenWeights } from '@thaw/coordinator/core/state/accepted-stages.ts';
import { statesOf } from '@thaw/coordinator/core/state/cached-stage.ts';
import { decodeCheckpoint, encodeCheckpoint } from '@thaw/coordinator/core/state/checkpoint.ts';
import type { Effect } from '@thaw/coordinator/core/state/events.ts';
import { referenced } from '@thaw/coordinator/core/state/references.ts';
import type { Checkpoint, JobState } from '@thaw/coordinator/core/state/state.ts';
import type { CoordinatorProcess } from './coordinator-process.ts';
import { InvariantViolation } from './journal.ts';
import { digestOfStored } from './model-state.ts';
import type { World } from './world.ts';

type DiskEffect = Extract<Effect, { kind: 'storeCheckpoint' | 'takeUp' | 'export' | 'discard' | 'keepStage' }>;

export class Housekeeping {
  readonly #world: World;
  readonly #owner: CoordinatorProcess;
  /** The queue of sequential operations. The first is in progress. */
  readonly #turns: (() => void)[] = [];

  constructor(world: World, owner: CoordinatorProcess) {
    this.#world = world;
    this.#owner = owner;
  }

  perform(effect: DiskEffect): void {
    const { disk } = this.#world;
    switch (effect.kind) {
      case 'storeCheckpoint':
        this.#owner.after(this.#delay(), () => this.#keep(effect.checkpoint));
        return;
      case 'takeUp':
        this.#takeUp();
        return;
      case 'export':
        this.#owner.after(this.#delay(), () => this.#export());
        return;
      case 'keepStage':
        this.#inTurn(() => {
          for (const digest of statesOf(effect.result))
            this.#read(digest, `the cached stage "${effect.result.stageName}"`);
        });
        return;
      case 'discard': {
        const remove = disk.remover(effect.digest);
        this.#inTurn(() => {
          if (!referenced(this.#owner.state).has(effect.digest)) remove();
        });
        return;
      }
    }
  }

  /** Finds the newest intact restore point, and removes everything that it does not need. */
  takeUp({ restorePoints }: Pick<JobState, 'restorePoints'>) {
    const { disk } = this.#world;
    const first = restorePoints.findIndex((point) => disk.missingOf(point).length === 0);
    if (first < 0 && restorePoints.length > 0)
      throw new InvariantViolation('no restore point is intact, although at most one was corrupted');
    const whole = first < 0 ? [] : restorePoints.slice(first);
    const damaged = restorePoints
      .slice(0, Math.max(0, first))
      .map(({ step }) => `the checkpoint after step ${step} is damaged`);
    disk.keepOnly(new Set(whole.flatMap(({ digest, states }) => [digest, ...states])));
    const [newest] = whole;
    const file = newest && this.#read(newest.digest, 'the newest restore point');
    const checkpoint = file ? decodeCheckpoint(Buffer.from(file).toString(), 'simulated').checkpoint : null;
    return { checkpoint, restorePoints: whole, badSamples: this.#owner.badSamples, damaged };
  }

  /** Waits for pending checkpoint writes, then resumes from the newest restore point. */
  #takeUp(): void {
    const { state } = this.#owner;
    if (state.pending.writing.length > 0) {
      this.#owner.after(1, () => this.#takeUp());
      return;
    }
    this.#inTurn(() => {
      const { plan, runToken } = this.#owner.state;
      this.#owner.post({ kind: 'restored', plan, runToken, isSameProcess: true, ...this.takeUp(state) });
    });
  }

  #keep(checkpoint: Checkpoint): void {
    this.#read(checkpoint.state.digest, `the checkpoint after step ${checkpoint.step}`);
    const digest = this.#world.disk.put(Buffer.from(encodeCheckpoint(checkpoint, [])));
    this.#owner.post({ kind: 'checkpointStored', digest, checkpoint });
  }

  #export(): void {
    const { stored } = chosenWeights(this.#owner.state);
    const weights = this.#read(stored.digest, 'the export');
    this.#owner.post({ kind: 'exported', weightsDigest: digestOfStored(weights) });
  }

  #read(digest: string, what: string): Uint8Array {
    const content = this.#world.disk.read(digest);
    if (content === null) throw new InvariantViolation(`${what} needs ${digest}, which is not on the disk`);
    return content;
  }

  #inTurn(happen: () => void): void {
    this.#turns.push(happen);
    if (this.#turns.length === 1) this.#nextTurn();
  }

  #nextTurn(): void {
    this.#owner.after(this.#delay(), () => {
      this.#turns[0]?.();
      this.#turns.shift();
      if (this.#turns.length > 0) this.#nextTurn();
    });
  }

  #delay(): number {
    return this.#world.draw('disk', this.#world.scenario.disk);
  }
}
