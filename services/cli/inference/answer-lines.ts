// Formats multi-line predictions for the terminal: a question's answer in its context, or the action segments of a
// video.

import type { Answer } from '@thaw/common/objectives/objective.ts';
import { type Line, span } from '../view/styled-line.ts';
import type { FilePrediction } from './prediction.ts';

/** Returns null if the predictions fit in a table. With `colour`, the answer span is colored instead of bracketed. */
export function answerLines(predictions: readonly FilePrediction[], colour: boolean): Line[] | null {
  if (predictions.some(({ moments }) => moments)) return predictions.flatMap(momentLines);
  const quoted = predictions.flatMap(({ shown, quote }) => (quote ? [{ shown, quote }] : []));
  if (quoted.length === 0) return null;
  return quoted.flatMap(({ shown: [first], quote }) => {
    const [answer = '', figure = ''] = first ?? [];
    return [
      [span(quote.question, 'bold')],
      [span(`  ${answer}  `, 'good'), span(figure, 'dim')],
      ...quoteLines(quote, colour),
    ];
  });
}

function quoteLines({ before, found, after }: NonNullable<Answer['quote']>, colour: boolean): Line[] {
  if (found === '') return [];
  return [[span(`  ${before}`), span(colour ? found : `[${found}]`, 'good'), span(after)]];
}

/** Lists the action segments of a video in time order. */
function momentLines({ name, shown }: FilePrediction): Line[] {
  const found = shown.length > 0 ? shown : [['(nothing)', ''] as const];
  return [[span(name, 'bold')], ...found.map(([answer, figure]) => [span(`  ${answer}  `), span(figure, 'dim')])];
}
