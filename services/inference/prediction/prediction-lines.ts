// Formats multi-line predictions for the terminal: a question's answer in its context, or the action segments of a
// video.

import type { FormattedPrediction } from '@thaw/tasks/objectives/objective.ts';
import { type Line, span } from '@thaw/terminal/styled-line.ts';
import { bestScoreText, type FilePrediction, nothing } from './prediction.ts';

/** Returns null if the predictions fit in a table. With `color`, the answer span is colored instead of bracketed. */
export function detailedPredictionLines(predictions: readonly FilePrediction[], color: boolean): Line[] | null {
  if (predictions.some(({ moments }) => moments)) return predictions.flatMap(segmentLines);
  const quoted = predictions.flatMap(({ shown, quote }) => (quote ? [{ shown, quote }] : []));
  if (quoted.length === 0) return null;
  return quoted.flatMap(({ shown: [first], quote }) => {
    const [prediction = '', score = ''] = first ?? [];
    return [
      [span(quote.question, 'bold')],
      [span(`  ${prediction}  `, 'good'), span(score, 'dim')],
      ...quoteLines(quote, color),
    ];
  });
}

function quoteLines({ before, found, after }: NonNullable<FormattedPrediction['quote']>, color: boolean): Line[] {
  if (found === '') return [];
  return [[span(`  ${before}`), span(color ? found : `[${found}]`, 'good'), span(after)]];
}

/** Lists the action segments of a video in time order. */
function segmentLines(video: FilePrediction): Line[] {
  const { name, shown } = video;
  const found = shown.length > 0 ? shown : [[nothing, bestScoreText(video)] as const];
  return [[span(name, 'bold')], ...found.map(([prediction, score]) => [span(`  ${prediction}  `), span(score, 'dim')])];
}
