// Reports unreadable samples and texts that were truncated to the model's maximum length.

import type { World } from '@thaw/common/command/world.ts';
import { plainText } from '@thaw/common/terminal/display-width.ts';
import { elideEnd } from '@thaw/common/terminal/text-columns.ts';
import { writeText } from '@thaw/common/terminal/write-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { NamedFile } from '../inputs/list-files.ts';
import type { Embedded } from '../process/messages.ts';
import type { UnreadableEntry } from './embedding-set.ts';

export type EmbeddedSample = Extract<Embedded, { readonly kind: 'embedded' }> & { readonly sample: NamedFile };

export interface SampleNotes {
  /** Reports an unreadable sample. The reason is printed after its name. */
  refuse(name: string, reason: string): void;
  /** The samples that were reported so far. */
  readonly unreadable: readonly UnreadableEntry[];
  /** Returns the samples that have an embedding and reports the rest. */
  readable(samples: readonly NamedFile[], embedded: readonly Embedded[]): EmbeddedSample[];
  /** Prints the counts and sets the exit status to 1 if any of the `total` samples was unreadable. */
  end(total: number): void;
}

/** Maximum display width of a name in the truncation note. A literal text is its own name. */
const nameWidthMax = 60;

export function sampleNotes(world: World): SampleNotes {
  const unreadable: UnreadableEntry[] = [];
  let [cutTexts, firstCut] = [0, ''];
  const refuse = (name: string, reason: string): void => {
    unreadable.push({ id: name, error: reason });
    writeText(
      world.stderr,
      `${plainText(name)} ${plainText(reason).replace('thaw predict OUT', 'thaw embed MODEL -')}\n`,
    );
  };
  return {
    refuse,
    unreadable,
    readable: (samples, embedded) =>
      embedded.flatMap((one, i) => {
        const sample = samples[i] as NamedFile;
        if (one.kind === 'unreadable') {
          refuse(sample.name, one.reason);
          return [];
        }
        if (one.cut) {
          cutTexts += 1;
          const name = elideEnd(plainText(sample.name), nameWidthMax);
          firstCut ||= `${name} has ${one.cut.tokens} tokens and was truncated to the first ${one.cut.read}`;
        }
        return [{ ...one, sample }];
      }),
    end(total) {
      const more =
        cutTexts > 1 ? `; ${plural(cutTexts - 1, 'more text')} ${cutTexts === 2 ? 'was' : 'were'} truncated` : '';
      if (cutTexts > 0) writeText(world.stderr, `${firstCut}${more}\n`);
      if (unreadable.length === 0) return;
      writeText(world.stderr, `${unreadable.length} of ${total} could not be read\n`);
      world.exitWith(1);
    },
  };
}
