// Decides whether an inference command compiles its model, and runs the compilation check on the first samples.

import { blockSizeOf, withGpuBlocks } from '@thaw/graph/block-size.ts';
import { type CompileMode, compileModeNames, fallbackWarning } from '@thaw/job/compilation.ts';
import { repaysCompilation } from '@thaw/plan/compile-default.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { chooseCompileMode } from '@thaw/training/compile-check/choose-mode.ts';
import type { Lending } from '../process/borrowed-files.ts';
import { withProcess } from '../process/inference-process.ts';
import type { BareModel, SampleInput } from '../process/messages.ts';

interface InferenceRun extends Lending, Pick<World, 'env' | 'stderr'> {
  readonly samples: readonly SampleInput[];
  /** The number of samples in all attempts and parts, so that they all make the same choice. */
  readonly total: number;
  /** `--compile` or `--no-compile`. */
  readonly compile: boolean | undefined;
  readonly signal: AbortSignal;
}

/** Texts and the windows of long videos always run op by op, because one block does not cover their shapes. */
export async function inferenceCompileMode({ weights, ...bare }: BareModel, run: InferenceRun): Promise<CompileMode> {
  const { graph, task, gpus } = bare;
  const { env, stderr, lend, signal } = run;
  const { canBeInline, windows } = modalityOf(task);
  if (!gpus || canBeInline || windows) {
    if (run.compile) writeText(stderr, 'warning: --compile applies only to images and clips on a GPU\n');
    return 'off';
  }
  if (!(run.compile ?? repaysCompilation(graph, run.total))) return 'off';
  writeText(stderr, 'compiling the model and checking its results …\n');
  const samples = run.samples.slice(0, blockSizeOf(withGpuBlocks(graph)));
  const choice = await chooseCompileMode({
    graph,
    signal,
    tryMode: (compileMode, abortSignal) =>
      withProcess({ env, weights, lend, abortSignal }, async ({ call }) => {
        const { trial } = await call(
          { kind: 'tryBackbone', model: { ...bare, compileMode }, samples },
          'triedBackbone',
        );
        return trial;
      }),
  });
  const warning = fallbackWarning(choice);
  writeText(stderr, warning ? `warning: ${plainText(warning)}\n` : `the model runs ${compileModeNames[choice.mode]}\n`);
  return choice.mode;
}
