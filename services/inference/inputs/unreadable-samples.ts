// Reports the inputs that a command cannot read, and decides its exit status.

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
   * Prints the count, and sets the exit status to 1. A part that has read most of its samples succeeds, because a
   * scheduler would otherwise repeat all of it for one corrupt file.
   */
  end(total: number, part?: InputPart): void {
    const { length } = this.all;
    if (length === 0) return;
    writeText(this.#world.stderr, `${length} of ${total} could not be read\n`);
    if (!part || this.#arguments > 0 || length > Math.max(1, total / 2)) this.#world.exitWith(1);
  }
}
