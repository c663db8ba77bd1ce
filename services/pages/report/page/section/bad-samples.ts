// Samples that the job left out: those that could not be read, and those of a list whose files or values are missing.

import { countText, groupedText } from '../../../number-text.ts';
import { note, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function badSamplesSection({ report, job }: PageData): Section {
  const { badSamples, missingSamples, samples } = report;
  const { count: missing, listed: absent } = missingSamples ?? { count: 0, listed: [] };
  const unreadable = Object.values(badSamples.counts).reduce((sum, count) => sum + count, 0);
  const frame = { id: 'bad-samples', title: missing > 0 ? 'Samples left out' : 'Unreadable samples' };
  const all = Object.values(samples).reduce((sum, count) => sum + count, 0);
  if (unreadable + missing === 0)
    return { ...frame, body: note(`None: all ${countText(all, 'sample')} could be read.`) };
  const bySet = Object.entries(badSamples.counts).map(
    ([set, count]) => `${groupedText(count)} of ${groupedText(samples[set] ?? 0)} in ${set}`,
  );
  const rows = [
    ...badSamples.listed.map(({ id, split, reason }) => ({ id, set: split as string, reason })),
    ...absent.map((id) => ({ id, set: '', reason: 'is not there, or its row lacks a value' })),
  ];
  const sentences = [
    ...(unreadable > 0 ? [`${countText(unreadable, 'sample')} left out: ${bySet.join(', ')}.`] : []),
    ...(missing > 0 ? [`${countText(missing, 'listed sample')} not there, or with a row that lacks a value.`] : []),
    `The job allows ${Number((100 * job.data.maxBadSamples).toPrecision(3))} % of a set.`,
    ...(rows.length < unreadable + missing ? [`The first ${rows.length} are listed.`] : []),
  ];
  return {
    ...frame,
    body: [
      note(sentences.join(' ')),
      tableMarkup({
        caption: frame.title,
        rows,
        isSortable: true,
        columns: [
          { title: 'sample', cell: ({ id }) => id },
          { title: 'set', cell: ({ set }) => set },
          { title: 'reason', cell: ({ reason }) => reason },
        ],
      }),
    ],
  };
}
