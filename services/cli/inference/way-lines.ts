// Writes the part of `thaw plan` that compares training the last blocks, adapters and all layers, and says which is the
// better deal.

import { linkBytes } from '@thaw/common/schedule/scale-estimate.ts';
import { bytesText, durationText, plural, secondsText } from '@thaw/common/text/number-text.ts';
import { betterDeal, type WayToTrain } from '@thaw/plan/ways-to-train.ts';

/** The comparison as lines of at most 80 columns; none where there is only one way. */
export function wayLines(ways: readonly WayToTrain[], trainers: number): string[] {
  if (ways.length < 2) return [];
  const best = betterDeal(ways);
  const rows = ways.map(({ name, brokerBytesPerStep, memoryBytes, epochSeconds }) => [
    name,
    trainers === 1 ? 'nothing' : bytesText(brokerBytesPerStep),
    bytesText(memoryBytes),
    epochSeconds === null ? 'not known' : `about ${timeText(epochSeconds)}`,
  ]);
  // Trainers on one machine have no such line between them, and are done sooner.
  const epoch = trainers === 1 ? 'an epoch' : `an epoch over ${(8 * linkBytes) / 1e9} Gbit/s`;
  const head = ['what could train', 'sent a step', 'memory', epoch];
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell) => cell.padEnd(19))
      .join('')
      .trimEnd();
  return [
    '',
    ...[head, ...rows].map(line),
    best
      ? `better for ${plural(trainers, 'trainer')}: ${best.name}; how much each learns, a run shows`
      : 'which is soonest over, `--measure` says',
  ];
}

function timeText(seconds: number): string {
  return seconds < 60 ? secondsText(seconds) : durationText(seconds);
}
