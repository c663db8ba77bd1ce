// The command `thaw model export OUT --format NAME`, which exports a trained model to another format without
// retraining, and adds it to the model card. A language model's export is then checked in its target runtime.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { type Format, formatNames } from '@thaw/graph/export-formats.ts';
import { type OpenedForExport, openForExport } from '@thaw/inference/model/open-for-export.ts';
import { doing, type ExportableModel } from '@thaw/models/exportable-model.ts';
import { onnxFilesOf } from '@thaw/models/onnx/onnx-files.ts';
import { endsInSigmoid } from '@thaw/models/program/model-outputs.ts';
import { possibleFormats, requireFormats } from '@thaw/models/require-formats.ts';
import { writeFormats } from '@thaw/models/write-model.ts';
import { shownFormats, withExports } from '@thaw/pages/report/card-exports.ts';
import { readResultFile } from '@thaw/results/read-json-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { requireWritableFolder } from '@thaw/terminal/command/local-paths.ts';
import { shownPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, InvalidArgumentError } from 'commander';
import { checkNewExports } from './model-check.ts';

export function exportCommand(world: World): Command {
  return new Command('export')
    .description('export a trained model to another format')
    .argument('<out>', 'output folder of a finished run')
    .requiredOption(
      '--format <name>',
      `${formatNames.join(', ')}; for several, use commas or repeat the option`,
      collectedFormats,
    )
    .action((out: string, { format }: { readonly format: readonly Format[] }) => exportModel(world, out, format));
}

function collectedFormats(text: string, before: readonly Format[] = []): readonly Format[] {
  const named = text.split(',').map((name) => {
    const known = formatNames.find((one) => one === name.trim());
    if (known) return known;
    throw new InvalidArgumentError(`found "${name}"; expected one of ${formatNames.join(', ')}`);
  });
  return [...before, ...named];
}

async function exportModel(world: World, out: string, formats: readonly Format[]): Promise<void> {
  const folder = path.resolve(world.cwd, out);
  const model = await openForExport(folder);
  withFlagNames(() => requireFormats(model, formats));
  const files = resultFiles(folder);
  await requireWritableFolder(files.modelFolder, doing);
  await writeFormats(folder, model, { formats, endedAt: systemClock.wall() });
  await updateCard(folder, model);
  const written = [...new Set(formats)].flatMap((format) => exportedPaths(folder, model, format));
  for (const file of written) writeText(world.stdout, `${shownPath(world, file)}\n`);
  await checkNewExports(world, folder, formats);
}

/** Adds all exports in the folder to its model card, if it has one. */
async function updateCard(folder: string, model: OpenedForExport): Promise<void> {
  const { card, transformersConfig, adapterConfig } = resultFiles(folder);
  if (!existsSync(card)) return;
  const before = new TextDecoder().decode(await readResultFile(card));
  const after = withExports(before, {
    task: model.task,
    preprocessing: model.preprocessing,
    written: formatNames.filter((format) => exportedPaths(folder, model, format).every(existsSync)),
    possible: possibleFormats(model, shownFormats(model)),
    isForPeft: existsSync(adapterConfig),
    temperature: model.temperature,
    testViews: model.testViews,
    hasConfig: existsSync(transformersConfig),
    ending: endsInSigmoid(model.graph) ? 'sigmoid' : 'softmax',
  });
  if (after !== before) await writeFileAtomic(card, after, 'updating the model card');
}

/** Returns the files or the folder that users load for a format. */
function exportedPaths(folder: string, model: ExportableModel, format: Format): string[] {
  if (format === 'onnx') return onnxFilesOf(folder, model);
  const files = resultFiles(folder);
  const pathByFormat: Readonly<Record<typeof format, string>> = {
    tfjs: files.modelJson,
    safetensors: files.safetensors,
    h5: files.kerasH5,
    keras: files.kerasArchive,
    savedModel: path.dirname(files.savedModel),
    timm: path.dirname(files.timmConfig),
    transformers: path.dirname(files.classifierConfig),
    gguf: files.gguf,
  };
  return [pathByFormat[format]];
}

/** Replaces job field names in error messages with the corresponding flags. */
function withFlagNames(work: () => void): void {
  try {
    work();
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    throw new ThawError(thrown.code, thrown.message.replace(/^spec\.output\.formats: /, '--format: '), {
      cause: thrown,
    });
  }
}
