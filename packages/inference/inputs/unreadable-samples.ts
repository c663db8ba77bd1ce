// Reports the inputs that a command cannot read, and decides its exit status.

import { allowedText, badSamplesAllowed, defaultBadSampleLimit } from '@thaw/common/data/bad-sample-limit.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InputPart } from './input-parts.ts';
import type { UnreadableName } from './list-files.ts';

export class UnreadableSamples {
  readonly all: UnreadableName[] = [];
  readonly #world: World;
  readonly #arguments: number;

  /** `names` are the arguments that have no samples. */
  constructor(world: World, names: readonly UnreadableName[] = []) {
    this.#world = world;
    this.#arguments = names.length;
    for (const { name, reason } of names) this.refuse(name, reason);
  }

  /** The reason is printed after the name. */
  refuse(name: string, reason: string): void {
    this.all.push({ name, reason });
    writeText(this.#world.stderr, `${plainText(name)} ${plainText(reason)}\n`);
  }

  /**
   * Whether the command fails. A part may skip as many samples as training does by default, because a scheduler would
   * otherwise retry it in vain for one corrupt file.
   */
  isFailure(total: number, part?: InputPart): boolean {
    return this.all.length > (part && this.#arguments === 0 ? badSamplesAllowed(defaultBadSampleLimit, total) : 0);
  }

  /** Prints the count, and sets the exit status to 1 for a failure. */
  end(total: number, part?: InputPart): void {
    const { length } = this.all;
    if (length === 0) return;
    const isFailure = this.isFailure(total, part);
    const isOverLimit = isFailure && part && this.#arguments === 0;
    const limit = isOverLimit
      ? `; the part fails, because at most ${allowedText(defaultBadSampleLimit, total)} may be unreadable`
      : '';
    writeText(this.#world.stderr, `${length} of ${total} could not be read${limit}\n`);
    if (isFailure) this.#world.exitWith(1);
  }
}
