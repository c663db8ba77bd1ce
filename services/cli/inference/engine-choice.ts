// Chooses the engine for `--engine` in commands that run a finished model. It is reported when an engine stands in for
// another one.

import { tensorflowIsThere } from '@thaw/common/environment/tensorflow-library.ts';
import type { EngineKind } from '@thaw/common/job/resolved-job.ts';
import { Option } from 'commander';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

const choices = ['auto', 'tensorflow', 'wasm', 'cpu'] as const;
export type EngineChoice = (typeof choices)[number];

export function engineOption(): Option {
  return new Option('--engine <engine>', 'what computes; auto: tensorflow where there is one, else wasm')
    .choices(choices)
    .default('auto');
}

export function chosenEngine(
  choice: EngineChoice,
  { stderr }: Pick<World, 'stderr'>,
  hasTensorflow: () => boolean = tensorflowIsThere,
): EngineKind {
  if (choice !== 'auto') return choice;
  if (hasTensorflow()) return 'tensorflow';
  writeText(
    stderr,
    'warning: there is no TensorFlow for this machine, so engine wasm computes; the last digits may differ\n',
  );
  return 'wasm';
}
