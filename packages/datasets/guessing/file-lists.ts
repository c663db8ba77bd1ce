// Recognizes a text file that lists samples in a form that no reader accepts, so that it is not taken for prose.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isSampleFile } from '../formats/data-path.ts';
import { anyMedia, DatasetFiles } from '../formats/joins/dataset-files.ts';
import { headText } from '../formats/records/read-text.ts';
import { linesOf } from '../formats/records/text-lines.ts';
import { firstRows } from '../formats/tables/table-rows.ts';

const inspectedLinesMax = 20;
const quotedCharactersMax = 120;
/** Lines with more words are sentences, unless they start with a file. */
const wordsMax = 5;

/** Throws DataInvalid if most lines name an image or a video. */
export async function rejectFileList(file: string): Promise<void> {
  const lines = firstRows(linesOf(await headText(file)), inspectedLinesMax);
  const dataset = DatasetFiles.near(file);
  const entries = lines.filter(({ content }) => isEntry(content, dataset));
  const [first] = entries;
  if (!first || 2 * entries.length <= lines.length) return;
  const found = `found "${first.content.trim().slice(0, quotedCharactersMax)}", which looks like a list of files`;
  const expected =
    'expected "path label" in each line, or a CSV file with the columns path and label, and start and end for time ' +
    'ranges in seconds. Write several labels as run|jump. For folders of frames or plain text, name the task with --task';
  throw new ThawError('DataInvalid', `${file}:${first.line}: ${found}; ${expected}`);
}

function isEntry(line: string, dataset: DatasetFiles): boolean {
  const cells = line.split(/[\s,;|"'#]+/).filter((cell) => cell !== '');
  const words = cells.filter((cell) => !/^-?[\d.:]+$/.test(cell));
  const position = words.findIndex((word) => isSampleFile(anyMedia, word));
  if (position >= 0) return position === 0 || words.length <= wordsMax;
  // A path without an extension, or an id, with its labels or times.
  const [name = ''] = cells;
  if (words.length > 2 || cells.length - words.length < 1) return false;
  return /\p{L}.*[/\\]\w/u.test(name) || dataset.names(name, anyMedia);
}
