// Report section on how the dataset was read: the sources of the input, labels and splits, and what was not used.

import { readingLines } from '@thaw/common/data/data-reading.ts';
import type { Section } from '../../../parts.ts';
import { factList } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function datasetSection({ report: { reading } }: PageData): Section[] {
  return reading ? [{ id: 'dataset', title: 'Dataset', body: factList(readingLines(reading)) }] : [];
}
