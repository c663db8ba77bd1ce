// Writes predicted classes as a CSV file (path or text, class and probability) that a job can read like the training
// table, or writes texts as JSONL.

import { csvText, formulaSafePath } from '@thaw/common/text/csv-text.ts';
import { type LabelWriter, labelOf } from '../label-writer.ts';

/** Decimals of a probability; more would be harder to compare by eye. */
const decimals = 4;

export const csvWriter: LabelWriter = {
  name: 'csv',
  of: 'classes',
  extension: '.csv',
  write(samples, { columns: named = {} }) {
    const areTexts = samples.some(({ texts }) => texts);
    const arePairs = samples.some(({ texts }) => texts?.[1] !== undefined);
    const names = areTexts
      ? [named.text ?? 'text', ...(arePairs ? [named.textPair ?? 'text_pair'] : [])]
      : [named.path ?? 'path'];
    const times = samples.some(({ timeRange }) => timeRange) ? [named.start ?? 'start', named.end ?? 'end'] : [];
    const rows = samples.map((sample) => {
      const { name, score } = labelOf(sample, 'classes');
      const range = times.length > 0 ? [sample.timeRange?.start ?? 0, sample.timeRange?.end] : [];
      return [...(sample.texts ?? [formulaSafePath(sample.name)]), ...range, name, Number(score.toFixed(decimals))];
    });
    return [
      { path: 'labels.csv', content: csvText([...names, ...times, named.label ?? 'label', 'probability'], rows) },
    ];
  },
};

/** Doccano JSONL. Labels are arrays, because Doccano allows several per text. */
export const doccanoClassWriter: LabelWriter = {
  name: 'doccano',
  of: 'classes',
  extension: '.jsonl',
  isForTexts: true,
  write(samples) {
    const lines = samples.map((sample) => {
      const [text, pair] = sample.texts ?? [''];
      const { name } = labelOf(sample, 'classes');
      return `${JSON.stringify({ text, ...(pair !== undefined && { text_pair: pair }), label: [name] })}\n`;
    });
    return [{ path: 'labels.jsonl', content: lines.join('') }];
  },
};
