// Gets the compile mode that all trainers of a job use. The first trainers run the compilation check, and the coordinator
// chooses from their results. Later trainers, and resumed runs, skip the check.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { InputBlock, LoadBlock } from '@thaw/training/cache/input-level.ts';
import { backwardLayersOf, chooseCompileMode } from '@thaw/training/compile-check/choose-mode.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { probeSamples } from '@thaw/training/probe/probe.ts';
import type { JobContext } from '@thaw/training/stage/job-context.ts';
import { runTrialProcess } from './trial-process.ts';

interface CheckedJob {
  readonly link: Pick<CommsLink, 'compilation' | 'fetchFile' | 'send' | 'fail'>;
  readonly welcome: Welcome__Output;
  readonly context: JobContext;
  readonly loadBlock: LoadBlock;
  readonly cacheDirectory: string;
}

const blocksTriedMax = 4;

export async function agreeOnCompileMode(job: CheckedJob): Promise<CompileChoice> {
  const { link, welcome } = job;
  if (welcome.compilation) return link.compilation();
  const decided = new AbortController();
  const checking = checkJob(job, decided.signal).then(
    (choice) => link.send({ compileChecked: { ...choice, rejected: [...choice.rejected] } }),
    (thrown: unknown) => {
      if (!decided.signal.aborted) link.fail(toThawError(thrown));
    },
  );
  const choice = await link.compilation().finally(() => decided.abort());
  await checking;
  return choice;
}

async function checkJob({ link, welcome, context, loadBlock, cacheDirectory }: CheckedJob, signal: AbortSignal) {
  const { jobDigest, graphDigest, previousGraphDigest, manifestDigest, weightsDigests } = welcome;
  const files = new Map<string, string>();
  for (const digest of [jobDigest, graphDigest, previousGraphDigest, manifestDigest, ...weightsDigests])
    if (digest !== '') files.set(digest, await link.fetchFile(digest));
  const request = { welcome, files, cacheDirectory, block: await readableBlock(context, loadBlock) };
  return chooseCompileMode({
    graph: context.graph,
    products: context.job.trainers.products,
    backwardLayers: backwardLayersOf(context.graph, context.job.stages),
    tryMode: (mode, ending) => runTrialProcess({ ...request, mode }, ending),
    signal,
  });
}

/** The samples of the determinism check, or others if none is readable. Blank samples would prove little. */
async function readableBlock(context: JobContext, loadBlock: LoadBlock, attempt = 0): Promise<InputBlock> {
  const { length } = context.manifest.sets.train.ids;
  const { input, present } = await loadBlock(
    probeSamples(context).map((ref) => ({ ...ref, index: (ref.index + attempt) % length })),
  );
  if (present.includes(true) || attempt + 1 === blocksTriedMax) return { input: input.slice(), present };
  return readableBlock(context, loadBlock, attempt + 1);
}
