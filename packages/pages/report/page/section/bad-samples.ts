// Report section on skipped samples: unreadable ones, and table rows with a missing file or value.

import { fractionText } from '@thaw/common/data/bad-sample-limit.ts';
import { countText, groupedText } from '@thaw/common/text/number-text.ts';
import { note, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function badSamplesSection({ report, job }: PageData): Section {
  const { badSamples, missingSamples, samples } = report;
  const { count: missing, listed: absent } = missingSamples ?? { count: 0, listed: [] };
  const unreadable = Object.values(badSamples.counts).reduce((sum, count) => sum + count, 0);
  const frame = { id: 'bad-samples', title: missing > 0 ? 'Skipped samples' : 'Unreadable samples' };
  const all = Object.values(samples).reduce((sum, count) => sum + count, 0);
  if (unreadable + missing === 0)
    return { ...frame, body: note(`None: all ${countText(all, 'sample')} could be read.`) };
  const bySet = Object.entries(badSamples.counts).map(
    ([set, count]) => `${groupedText(count)} of ${groupedText(samples[set] ?? 0)} in ${set}`,
  );
  const rows = [
    ...badSamples.listed.map(({ id, split, reason, skippedFromStep: step, recoveredAtStep }) => ({
      id,
      set: split as string,
      reason:
        recoveredAtStep !== undefined
          ? `readable again at step ${groupedText(recoveredAtStep)}: ${reason}`
          : step === undefined
            ? reason
            : `skipped from step ${groupedText(step)}: ${reason}`,
    })),
    ...absent.map((id) => ({ id, set: '', reason: 'its file or a value in its row is missing' })),
  ];
  const { maxBadSamples, badSampleFloor } = job.data;
  const sentences = [
    ...(unreadable > 0 ? [`${countText(unreadable, 'sample')} skipped: ${bySet.join(', ')}.`] : []),
    ...(missing > 0 ? [`${countText(missing, 'listed sample')} with a missing file or value.`] : []),
    `The job allows ${fractionText(maxBadSamples)} per split${badSampleFloor ? `, or up to ${badSampleFloor} in a small one` : ''}.`,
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
          { title: 'split', cell: ({ set }) => set },
          { title: 'reason', cell: ({ reason }) => reason },
        ],
      }),
    ],
  };
}
