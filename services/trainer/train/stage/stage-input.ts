// Chooses how a stage reads its samples: from their files, from cached pixels or from compact copies.

import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { RowReader } from '@thaw/tasks/modalities/modality.ts';
import { cachedCopies, copyLevelName } from '../../cache/copy-level.ts';
import { makingCopies, readingCopies } from '../../cache/copy-sources.ts';
import { featureSource } from '../../cache/feature-source.ts';
import { type CachedInput, cachedInput, type InputLevelOptions, inputLevelName } from '../../cache/input-level.ts';
import type { Level } from '../../cache/level.ts';
import { inputKey } from '../../cache/prefix-key.ts';
import type { EngineClass } from '../../engine/engine.ts';

export interface StageInputOptions extends Omit<InputLevelOptions, 'level'> {
  readonly engineClass: Pick<EngineClass, 'cpuFeatures'>;
  readonly reader: Pick<RowReader, 'key' | 'rowBytes' | 'copies'>;
}

export interface StageInput extends CachedInput {
  /** The level of decoded samples. */
  readonly pixels: Level;
  /** The levels that the store must retain. */
  readonly levels: readonly Level[];
  /** Opens the stage's feature source. */
  readonly openSource: typeof featureSource;
}

/** `stages` are the stage and those after it. */
export function stageInput(
  options: StageInputOptions,
  stages: readonly Pick<ResolvedStage, 'readsCopies'>[],
): StageInput {
  const { reader, engineClass } = options;
  const pixels: Level = { key: inputKey(reader.key, engineClass), name: inputLevelName, rowBytes: reader.rowBytes };
  if (!reader.copies || !stages.some(({ readsCopies }) => readsCopies))
    return { ...cachedInput({ ...options, level: pixels }), pixels, levels: [pixels], openSource: featureSource };
  const { key, rowBytes } = reader.copies;
  const level: Level = { key: inputKey(key, engineClass), name: copyLevelName, rowBytes, isCopy: true };
  const copies = cachedCopies({ ...options, level, rowBytes: reader.rowBytes });
  if (stages[0]?.readsCopies)
    return { ...copies, pixels, levels: [level], openSource: (given) => readingCopies(given, copies) };
  const originals = cachedInput({ ...options, level: pixels, loadBlock: copies.loadOriginals });
  return { ...originals, pixels, levels: [level], openSource: (given) => makingCopies(given, copies) };
}
