// `thaw doctor --gpu`: trains small jobs on the GPU and the CPU, prints each check, and writes one file for a bug
// report. Everything else that it writes goes to a temporary folder.

import { access, constants, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { versions } from '@thaw/common/system/version.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { engineComponents, ensureComponents } from '@thaw/terminal/command/ensure-components.ts';
import { watchSignals } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { wrapText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { listGpus } from '../../../packages/setup/gpus.mjs';
import { exitStatus } from '../../commands/run-options.ts';
import { secretValues, withoutSecrets } from '../../debug/without-secrets.ts';
import type { Check } from '../check.ts';
import { checkCompilation, videoBlocks } from './check-compilation.ts';
import { checkWorkload, type WorkloadCheck } from './check-workload.ts';
import { runJob } from './run-job.ts';
import { cnn, transformer, type Workload } from './workloads.ts';

export interface SelfTestOptions {
  /** The GPUs of the first and the second trainer. If empty, the CPU takes the GPU's role. */
  readonly gpuIds: readonly string[];
  readonly json: boolean;
  /** Returns the findings of plain `thaw doctor`. */
  readonly checkParts: (world: World) => Promise<readonly Check[]>;
  /** Set in the trainer image, which can run no whole job, and whose files are lost with its container. */
  readonly isImage?: boolean;
  readonly workloads?: readonly Workload[];
  /** The model that is compiled; null for none. */
  readonly blocks?: Graph | null;
  /** Node's arguments that start the command line. */
  readonly program?: readonly string[];
}

export const reportName = 'thaw-gpu-report.json';

/** Returns the exit status. Throws StorageFailed, or SetupMissing if the engine cannot be downloaded. */
export async function selfTest(world: World, options: SelfTestOptions): Promise<number> {
  const { env, cwd, stdout, stderr } = world;
  const file = path.join(cwd, reportName);
  const { isImage = false } = options;
  if (!isImage) await access(cwd, constants.W_OK).catch(failStorage(file, 'writing the report'));
  await ensureComponents([...engineComponents('tensorflow', options.gpuIds.length), 'natsServer'], env);
  const redact = withoutSecrets(secretValues(env));
  const print = (line: string): void => writeText(options.json ? stderr : stdout, `${line}\n`);
  print('Training small models on the GPU and the CPU. This takes a few minutes.');
  const parts = await options.checkParts(world);
  const checks = await runChecks(world, options, print);
  if (checks === null) return exitStatus.cancelled;

  const failed = checks.filter(({ ok }) => !ok).length;
  const gpus = listGpus(env).map(({ uuid: _uuid, ...gpu }) => gpu);
  const report = { ok: failed === 0, versions: versions(), gpus, parts, checks };
  const text = `${JSON.stringify(report, (_, value) => (typeof value === 'string' ? redact(value) : value), 2)}\n`;
  if (options.json) writeText(stdout, text);
  if (!isImage) await writeFileAtomic(file, text, 'writing the report');
  const warned = checks.some(({ isWarning }) => isWarning) ? ', with a warning' : '';
  print(
    report.ok
      ? `\nAll ${checks.length} checks passed${warned}.${isImage ? '' : ` Details are in ${reportName}.`}`
      : `\n${failed} of ${checks.length} checks failed. Attach ${isImage ? 'this output' : reportName} to a bug report.`,
  );
  return report.ok ? exitStatus.succeeded : exitStatus.failed;
}

/** Returns null after Ctrl-C. */
async function runChecks({ env, cacheDirectory }: World, options: SelfTestOptions, print: (line: string) => void) {
  const { gpuIds, workloads = options.isImage ? [] : [cnn(), transformer()], blocks = videoBlocks() } = options;
  const program = options.program ?? [...process.execArgv, fileURLToPath(programFile('cli'))];
  const scratch = await mkdtemp(path.join(tmpdir(), 'thaw-gpu-')).catch(
    failStorage(tmpdir(), 'creating a temporary folder'),
  );
  const stopping = watchSignals(env);
  const aborter = new AbortController();
  void stopping.requested.then(() => aborter.abort());
  const launcher = { env, cacheDirectory, program, signal: aborter.signal };
  try {
    const checks = [];
    for (const { name, write } of workloads) {
      print(`\n${name}`);
      const folder = path.join(scratch, name);
      await write(folder);
      for await (const check of checkWorkload(gpuIds, (settings) => runJob(folder, settings, launcher))) {
        print(checkText(check));
        checks.push({ workload: name, ...check });
      }
    }
    if (!blocks) return checks;
    print("\nV-JEPA 2's blocks with LoRA vs CPU");
    const machine = { gpuId: gpuIds[0], env: { ...env, THAW_CACHE: cacheDirectory }, signal: aborter.signal };
    for await (const check of checkCompilation(blocks, machine)) {
      print(checkText(check));
      checks.push({ workload: 'V-JEPA 2', ...check });
    }
    return checks;
  } catch (thrown) {
    if (stopping.isRequested) return null;
    throw thrown;
  } finally {
    await rm(scratch, { recursive: true, force: true, maxRetries: 5 });
    stopping.release();
  }
}

const columns = 80;
const labelColumns = 32;
const linesMax = 6;

function checkText({ ok, isWarning, name, found }: Omit<WorkloadCheck, 'runs'>): string {
  const passed = isWarning ? 'warning' : 'ok';
  const label = `${(ok ? passed : 'FAILED').padEnd(7)} ${name}`.padEnd(labelColumns);
  const lines = wrapText(found.replace(/\s+/g, ' '), columns - labelColumns);
  if (lines.length > linesMax) lines.splice(linesMax - 1, lines.length, '…');
  return label + lines.join(`\n${' '.repeat(labelColumns)}`);
}
