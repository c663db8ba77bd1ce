// Resolves `--engine` for commands that run a trained model, and warns about a fallback.

import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { isTensorflowAvailable } from '@thaw/common/environment/tensorflow-library.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Option } from 'commander';

const choices = ['auto', 'tensorflow', 'wasm', 'cpu'] as const;
export type EngineChoice = (typeof choices)[number];

export function engineOption(): Option {
  return new Option(
    '--engine <engine>',
    'compute engine; auto: tensorflow if available, else wasm; cpu: slow pure JavaScript, for tests',
  )
    .choices(choices)
    .default('auto');
}

export function chosenEngine(
  choice: EngineChoice,
  { stderr }: Pick<World, 'stderr'>,
  hasTensorflow: () => boolean = isTensorflowAvailable,
): EngineKind {
  if (choice !== 'auto') return choice;
  if (hasTensorflow()) return 'tensorflow';
  writeText(
    stderr,
    'warning: TensorFlow is not available on this machine, so the wasm engine is used; the last digits may differ\n',
  );
  return 'wasm';
}
