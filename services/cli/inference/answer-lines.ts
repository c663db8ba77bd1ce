// Writes answers for people that are more than a word for each file: to a question, with where it stands in its text,
// and what a video shows when.

import type { Answer } from '@thaw/common/objectives/objective.ts';
import { type Line, span } from '../view/styled-line.ts';
import type { FilePrediction } from './prediction.ts';

/**
 * The lines; null where a table says the predictions. `colour`: marks the answer by colour, else by
 * brackets.
 */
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

/** What was found in a video, in the order of time. */
function momentLines({ name, shown }: FilePrediction): Line[] {
  const found = shown.length > 0 ? shown : [['(nothing)', ''] as const];
  return [[span(name, 'bold')], ...found.map(([answer, figure]) => [span(`  ${answer}  `), span(figure, 'dim')])];
}
