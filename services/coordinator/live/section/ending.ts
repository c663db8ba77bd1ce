// The top of the page after the run has ended: the outcome, output paths and next steps.

import { countText, durationWithUnits } from '@thaw/common/text/number-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { type Markup, markup } from '@thaw/pages/markup.ts';
import { type Fact, factList, note } from '@thaw/pages/parts.ts';
import { epochText } from '@thaw/results/epoch-numbers.ts';
import { leakLabel, lossSummary } from '@thaw/results/metric-text.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { nounOf } from '@thaw/tasks/tasks.ts';
import type { LiveData } from '../live-data.ts';
import { chartedStages } from './curves.ts';

export function endingMarkup(data: LiveData): Markup {
  const { state, message, reason } = data.status;
  const isGood = state === 'Succeeded';
  const code = state === 'Failed' ? `[${reason}] ` : '';
  const why = isGood ? null : markup`<p>${code}${message}</p>`;
  const time: Fact[] = data.seconds ? [['time', durationWithUnits(data.seconds)]] : [];
  const facts = factList([...testFacts(data), ...time, ...pathFacts(data), ...nextFacts(data)]);
  const last = data.isOver ? note('The run has ended. This page no longer updates.') : null;
  return markup`<div class="end ${isGood ? 'good' : 'bad'}"><h2>${state}</h2>${why}${facts}${last}</div>`;
}

function testFacts({ state }: LiveData): Fact[] {
  const { test, baseline, plan } = state;
  if (!test) return [];
  const before: Fact[] = baseline ? [['before training', lossSummary(baseline.test)]] : [];
  return [
    ...before,
    ['test', `${lossSummary(test)}, ${countText(test.count, nounOf(plan.task))}${leakLabel(plan.reading)}`],
    ['weights', epochText({ stages: chartedStages(state) }, test.epoch)],
  ];
}

function pathFacts({ status, out }: LiveData): Fact[] {
  const { page, modelFolder, events, logs } = resultFiles(out);
  const paths = status.state === 'Succeeded' ? { report: page, model: modelFolder } : { events, logs };
  return Object.entries(paths).map(([term, location]) => [term, codeMarkup(location)]);
}

function nextFacts({ status: { state, reason, name }, out, isOutElsewhere }: LiveData): Fact[] {
  if (isOutElsewhere) return [['to download', codeMarkup(`thaw results ${name}`)]];
  if (state === 'Succeeded') return [];
  const term = reason === 'TooManyBadSamples' ? 'to resume after raising data.maxBadSamples' : 'to resume';
  return [[term, codeMarkup(`thaw run --resume ${shellWord(out)}`)]];
}

function codeMarkup(text: string): Markup {
  return markup`<code>${text}</code>`;
}
