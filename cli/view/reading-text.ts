// Formats the summary of how a dataset was read.

import { type DataReading, readingLines } from '@thaw/common/data/data-reading.ts';
import { plainText } from '@thaw/terminal/display-width.ts';

const titleCells = 10;

export function readingText(reading: DataReading | undefined): string[] {
  return (reading ? readingLines(reading) : []).map(
    ([title, text]) => `  ${title.padEnd(titleCells)}${plainText(text)}`,
  );
}
