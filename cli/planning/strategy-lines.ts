// Formats the part of `thaw plan` that compares fine-tuning strategies (last blocks, adapters, all layers) and
// recommends one.

import { bytesText, linkSpeedText, plural, secondsText } from '@thaw/common/text/number-text.ts';
import { recommendedMethod, type TrainingMethod } from '@thaw/plan/training-methods.ts';
import { defaultTopology } from '@thaw/schedule/step-time.ts';

/** Returns lines of at most 80 columns, or none if there is only one strategy. */
export function strategyLines(
  strategies: readonly TrainingMethod[],
  trainers: number,
  topology = defaultTopology,
): string[] {
  if (strategies.length < 2) return [];
  const best = recommendedMethod(strategies);
  const isOneNode = trainers <= topology.trainersPerNode;
  const rows = strategies.map(({ name, brokerBytesPerStep, memoryBytes, epochSeconds }) => [
    name,
    isOneNode ? 'none' : bytesText(brokerBytesPerStep),
    bytesText(memoryBytes),
    epochSeconds === null ? 'unknown' : `about ${secondsText(epochSeconds)}`,
  ]);
  const epoch = isOneNode ? 'epoch time' : `epoch at ${linkSpeedText(topology.linkBitsPerSecond)}`;
  const head = ['strategy', 'traffic per step', 'memory', epoch];
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell) => cell.padEnd(19))
      .join('')
      .trimEnd();
  return [
    '',
    ...[head, ...rows].map(line),
    best
      ? `recommended for ${plural(trainers, 'trainer')}: ${best.name}; only a run can compare quality`
      : 'run with `--measure` to see which is fastest',
  ];
}
