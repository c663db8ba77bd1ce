// Prevents concurrent trials from training their shared stages repeatedly: the first trial trains them while the others
// wait.

import type { Trial } from '@thaw/sweep/compare-trials.ts';
import type { SweepShape } from '@thaw/sweep/cost.ts';

/** A trial's handle for releasing the trials that wait for its shared stages. */
export interface Shared {
  /** Reports the stage that the trial has reached. Call it with Infinity when the trial ends. */
  reached(stage: number): void;
  /** Number of leading stages that this trial trains while others wait. */
  readonly stagesLed: number;
}

/** For a trial that trains no stage for others. */
export const nothingShared: Shared = { reached: () => undefined, stagesLed: 0 };

export class SharedStages {
  readonly #shape: Pick<SweepShape, 'sharedStages' | 'early'>;
  /** A promise for the end of the shared stages, by the values that they depend on. */
  readonly #trained = new Map<string, Promise<void>>();

  constructor(shape: Pick<SweepShape, 'sharedStages' | 'early'>) {
    this.#shape = shape;
  }

  /** Waits until the stages that the trial shares are trained, or the trial is the one to train them. */
  async enter({ settings }: Pick<Trial, 'settings'>): Promise<Shared> {
    const { sharedStages, early } = this.#shape;
    const key = JSON.stringify(early.map((field) => settings[field]));
    const trained = this.#trained.get(key);
    if (trained || sharedStages === 0) {
      await trained;
      return nothingShared;
    }
    let end: () => void = () => undefined;
    this.#trained.set(key, new Promise((resolve) => { end = resolve; })); // biome-ignore format: one line
    return {
      reached(stage) {
        if (stage >= sharedStages) end();
      },
      stagesLed: sharedStages,
    };
  }
}
