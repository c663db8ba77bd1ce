// Events of the run, newest first, each with its reason. Events that come with every epoch are in the charts instead.

import { countText } from '@thaw/common/text/number-text.ts';
import { type Insert, type Markup, markup } from '@thaw/pages/markup.ts';
import { note, type Section } from '@thaw/pages/parts.ts';
import type { LiveData } from '../live-data.ts';
import type { DescribedEvent } from '../run-log.ts';

const shownMax = 12;

export function eventsSection({ log: { events, eventsDropped, checkpoint }, state }: LiveData): Section {
  const newest = events.toReversed();
  const older = newest.slice(shownMax);
  const dropped = eventsDropped > 0 ? note(`${countText(eventsDropped, 'older event')} in events.jsonl.`) : null;
  const more: Insert =
    older.length > 0
      ? markup`<details><summary>${countText(older.length, 'earlier event')}</summary>${list(older)}${dropped}</details>`
      : null;
  const stored: Insert =
    checkpoint && state.phase !== 'Succeeded'
      ? note([timeOf(checkpoint), ` ${checkpoint.description.text}. A stopped run resumes from this checkpoint.`])
      : null;
  return { id: 'events', title: 'Events', body: [stored, list(newest.slice(0, shownMax)), more] };
}

function list(events: readonly DescribedEvent[]): Markup {
  return markup`<ol class="events">${events.map((event) => markup`<li class="${event.description.tone}">${timeOf(event)} ${event.description.text}</li>`)}</ol>`;
}

/** The time of an event in UTC, which the page's script changes to the reader's time zone. */
function timeOf({ at }: DescribedEvent): Markup {
  return markup`<time datetime="${at}">${at.slice(11, 19)} UTC</time>`;
}
