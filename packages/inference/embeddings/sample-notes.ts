// Reports unreadable samples and texts that were truncated to the model's maximum length.

import { plural } from '@thaw/common/text/number-text.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { elideEnd } from '@thaw/terminal/text-columns.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InputPart } from '../inputs/input-parts.ts';
import type { UnreadableName } from '../inputs/list-files.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import { UnreadableSamples } from '../inputs/unreadable-samples.ts';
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
  /** Whether too many of the `total` samples were unreadable. */
  isFailure(total: number, part?: InputPart): boolean;
  /** Prints the counts, and sets the exit status to 1 for a failure. */
  end(total: number, part?: InputPart): void;
}

/** Maximum display width of a name in the truncation note. A literal text is its own name. */
const nameWidthMax = 60;

/** `names` are the arguments that have no samples. */
export function sampleNotes(world: World, names: readonly UnreadableName[] = []): SampleNotes {
  const reworded = (reason: string): string => reason.replace('thaw predict OUT', 'thaw embed MODEL -');
  const unreadable = new UnreadableSamples(
    world,
    names.map(({ name, reason }) => ({ name, reason: reworded(reason) })),
  );
  const refuse = (name: string, reason: string): void => unreadable.refuse(name, reworded(reason));
  let [cutTexts, firstCut] = [0, ''];
  return {
    refuse,
    get unreadable() {
      return unreadable.all.map(({ name, reason }) => ({ id: name, error: reason }));
    },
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
    isFailure: (total, part) => unreadable.isFailure(total, part),
    end(total, part) {
      const more =
        cutTexts > 1 ? `; ${plural(cutTexts - 1, 'more text')} ${cutTexts === 2 ? 'was' : 'were'} truncated` : '';
      if (cutTexts > 0) writeText(world.stderr, `${firstCut}${more}\n`);
      unreadable.end(total, part);
    },
  };
}
