// Report section on the feature cache: the time saved, and whether features from earlier runs were read or recomputed.

import { bytesText, countText, durationWithUnits, groupedText, none } from '@thaw/common/text/number-text.ts';
import type { FeatureCacheReport, LevelChoice } from '@thaw/results/report.ts';
import { type Markup, markup } from '../../../markup.ts';
import { type Fact, factList, note, numberColumn, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function featureCacheSection({ report }: PageData): Section {
  const frame = { id: 'feature-cache', title: 'Feature cache' };
  const cacheReport = report.featureCache;
  if (!cacheReport || cacheReport.computed + cacheReport.fromMemory + cacheReport.fromDisk === 0) {
    return {
      ...frame,
      body: note(
        'This run cached no features. Only the output of frozen layers before the first trainable layer or adapter can be cached.',
      ),
    };
  }
  const { read, savedSeconds, choices } = cacheReport;
  const body = [
    markup`<p class="stat"><b>${durationWithUnits(savedSeconds)}</b> <span>of compute saved across all trainers</span></p>`,
    factList(facts(cacheReport)),
    note(
      `The cache avoided running about ${countText(read, 'sample')} through the frozen layers again. The saving is that number times the difference between compute and read time per sample, as measured by each trainer. Features that were only cached as a by-product of another stage add nothing to it.`,
    ),
    choices.length > 0 ? choicesTable(choices) : null,
  ];
  return { ...frame, body };
}

function facts(cacheReport: FeatureCacheReport): Fact[] {
  const { computed, fromMemory, fromDisk, misses, proved, corrupt, memoryBytes, writtenBytes } = cacheReport;
  const shown: readonly (readonly [count: number, fact: Fact])[] = [
    [1, ['computed', countText(computed, 'sample')]],
    [1, ['read', `${groupedText(fromMemory)} from memory, ${groupedText(fromDisk)} from disk`]],
    [1, ['held in memory', `${bytesText(memoryBytes)} at most`]],
    [writtenBytes, ['cached on disk', `${bytesText(writtenBytes)} more, for later runs`]],
    [misses, ['did not fit', `${countText(misses, 'sample')} computed without caching`]],
    [proved, ['verified', `${countText(proved, 'sample')} recomputed to verify the disk cache`]],
    [corrupt, ['corrupt', `${countText(corrupt, 'cached sample')} on disk, recomputed`]],
  ];
  return shown.filter(([count]) => count > 0).map(([, fact]) => fact);
}

function choicesTable(choices: readonly LevelChoice[]): Markup {
  return tableMarkup<LevelChoice>({
    caption: 'Features cached on disk by an earlier run',
    rows: choices,
    columns: [
      { title: 'cached layer output', cell: ({ level }) => markup`<code>${level}</code>` },
      { title: 'decision', cell: chosenText },
      numberColumn('read time per sample', ({ readSeconds }) => readSeconds, millisecondsText),
      numberColumn('compute time per sample', ({ computeSeconds }) => computeSeconds, millisecondsText),
      numberColumn('count', ({ times }) => times, groupedText),
    ],
  });
}

function chosenText({ chosen, otherBits }: LevelChoice): string {
  if (otherBits) return 'recomputed: not bitwise identical on this engine';
  return chosen === 'read' ? 'read' : 'recomputed, which is faster';
}

function millisecondsText(seconds: number): string {
  return Number.isFinite(seconds) ? `${(1000 * seconds).toFixed(2)}\u00a0ms` : none;
}
