// Writes texts with predicted entities, as Doccano JSONL or in CoNLL format.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { offsetConverter } from '@thaw/common/text/characters.ts';
import { identifiersIn, wordsIn } from '@thaw/tasks/modalities/texts/word-segmentation.ts';
import { type LabelWriter, labelOf, type SuggestedSample } from '../label-writer.ts';

export const doccanoWriter: LabelWriter = {
  name: 'doccano',
  of: 'entities',
  extension: '.jsonl',
  write: (samples) => {
    const lines = samples.map((sample) => {
      const { text, names } = entitiesIn(sample);
      return `${JSON.stringify({ text, label: names.map(({ name, start, end }) => [start, end, name]) })}\n`;
    });
    return [{ path: 'labels.jsonl', content: lines.join('') }];
  },
};

export const conllWriter: LabelWriter = {
  name: 'conll',
  of: 'entities',
  extension: '.conll',
  write(samples, { classes }) {
    const nameWithSpace = classes.find((name) => /\s/.test(name));
    if (nameWithSpace !== undefined) {
      const expected = 'expected a name without whitespace, or use --as doccano';
      throw new ThawError('NotSupported', `--as conll: the class "${nameWithSpace}" is not a valid tag; ${expected}`);
    }
    const texts = samples.map((sample) => `${taggedWords(sample).join('')}\n`);
    return [{ path: 'labels.conll', content: texts.join('') }];
  },
};

/** Returns one line per word, with its BIO tag. An identifier is one word, unless an entity starts or ends inside it. */
function taggedWords(sample: SuggestedSample): string[] {
  const { text, names } = entitiesIn(sample);
  const boundaries = names.flatMap(({ start, end }) => [start, end]);
  const identifiers = identifiersIn(text).filter(({ start, end }) => !boundaries.some((at) => start < at && at < end));
  const others = wordsIn(text).filter(
    (word) => !identifiers.some(({ start, end }) => start <= word.start && word.start < end),
  );
  const words = [...identifiers, ...others].sort((a, b) => a.start - b.start);
  return words.map(({ start, end }) => {
    const entity = names.find((name) => start < name.end && end > name.start);
    const tag = entity ? `${entity.start >= start ? 'B' : 'I'}-${entity.name}` : 'O';
    return `${text.slice(start, end)}\t${tag}\n`;
  });
}

interface TextWithEntities {
  readonly text: string;
  /** Offsets count UTF-16 code units, as in Doccano. */
  readonly names: readonly { readonly name: string; readonly start: number; readonly end: number }[];
}

function entitiesIn(sample: SuggestedSample): TextWithEntities {
  const [text] = sample.texts ?? [''];
  const indexOf = offsetConverter(text, 'characters');
  const names = labelOf(sample, 'entities').entities.map(({ class: name, start, end }) => {
    return { name, start: indexOf(start) ?? text.length, end: indexOf(end) ?? text.length };
  });
  return { text, names };
}
