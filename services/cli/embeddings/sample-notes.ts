// Tells the user of samples that get no vector, and of texts that are longer than the network sees.

import { plural } from '@thaw/common/text/number-text.ts';
import type { Embedded } from '@thaw/trainer/inference/messages.ts';
import type { NamedFile } from '../inference/list-files.ts';
import { elideEnd } from '../inference/text-columns.ts';
import { plainText } from '../view/display-width.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

export type EmbeddedSample = Extract<Embedded, { readonly kind: 'embedded' }> & { readonly sample: NamedFile };

export interface SampleNotes {
  /** Lists a sample that cannot be read. The reason goes on after its name. */
  refuse(name: string, reason: string): void;
  /** The samples that have a vector; the others are listed. */
  readable(samples: readonly NamedFile[], embedded: readonly Embedded[]): EmbeddedSample[];
  /** Says the counts, and makes the exit status 1 if one of `total` samples could not be read. */
  end(total: number): void;
}

/** Most cells of a name in the note on long texts: a typed text is its own name. */
const nameWidthMax = 60;

export function sampleNotes(world: World): SampleNotes {
  let [refused, cutTexts, firstCut] = [0, 0, ''];
  const refuse = (name: string, reason: string): void => {
    refused += 1;
    writeText(
      world.stderr,
      `${plainText(name)} ${plainText(reason).replace('thaw predict OUT', 'thaw embed MODEL -')}\n`,
    );
  };
  return {
    refuse,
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
          firstCut ||= `${name} has ${one.cut.tokens} tokens, more than the model sees: the first ${one.cut.read} were read`;
        }
        return [{ ...one, sample }];
      }),
    end(total) {
      const more = cutTexts > 1 ? `; so ${cutTexts === 2 ? 'is' : 'are'} ${plural(cutTexts - 1, 'more text')}` : '';
      if (cutTexts > 0) writeText(world.stderr, `${firstCut}${more}\n`);
      if (refused === 0) return;
      writeText(world.stderr, `${refused} of ${total} could not be read\n`);
      world.exitWith(1);
    },
  };
}
