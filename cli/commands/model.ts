// The `thaw model` commands. `thaw model inspect SOURCE` shows a model's architecture, and needs no job file or
// dataset.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { builtinTopology } from '@thaw/models/builtin/builtin-model.ts';
import { inflatedModel } from '@thaw/models/sources/inflate-for-clips.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { type ModelSummary, modelSummary } from '@thaw/plan/model-summary.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import { asSource, positiveInteger } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { defaultColumns } from '@thaw/terminal/text-columns.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { modelText } from '../planning/model-text.ts';
import { checkCommand } from './model-check.ts';
import { compareCommand } from './model-compare.ts';
import { exportCommand } from './model-export.ts';

interface InspectOptions {
  readonly weights?: string;
  readonly size?: number;
  readonly frames?: number;
  readonly cut?: string;
  readonly layers: boolean;
  readonly json: boolean;
}

export function modelCommand(world: World): Command {
  const command = new Command('model').description('inspect, compare, export and check models');
  command
    .command('inspect')
    .description(
      'show the blocks, layers, parameters and preprocessing of a model, and its cut points (where a single tensor connects earlier and later layers)',
    )
    .argument('<source>', 'as in model.source: a path, file:PATH, a URL, hf:OWNER/NAME, builtin:NAME or example:NAME')
    .option('--weights <source>', 'weights file for a builtin model; not needed to show its layers')
    .option('--size <pixels>', 'input height and width, for models without a fixed input size', positiveInteger)
    .option('--frames <count>', 'show an image model as adapted to clips with this many frames', positiveInteger)
    .option('--cut <layer>', 'count blocks and parameters up to this layer')
    .option('--layers', 'list every layer', false)
    .option('--json', 'print JSON, including all layers', false)
    .action(async (source: string, options: InspectOptions) => {
      const summary = await withFlagNames(() => inspect(asSource(source), options, world));
      const { isTTY, columns = defaultColumns } = world.stdout;
      const layout = { columns: isTTY ? columns : defaultColumns, layers: options.layers };
      writeText(world.stdout, options.json ? `${JSON.stringify(summary, null, 2)}\n` : modelText(summary, layout));
    });
  return command.addCommand(compareCommand(world)).addCommand(exportCommand(world)).addCommand(checkCommand(world));
}

async function inspect(source: string, options: InspectOptions, world: World): Promise<ModelSummary> {
  const { weights, size, frames, cut } = options;
  const inputShape = size === undefined ? undefined : [size, size, 3];
  if (source.startsWith('builtin:') && weights === undefined) {
    const topology = builtinTopology(source.slice('builtin:'.length), inputShape);
    return modelSummary(source, adaptToClips(topology, { frames, cut }), cut);
  }
  const model = await openModelSource(source, {
    baseDirectory: world.cwd,
    cacheDirectory: world.cacheDirectory,
    fetching: downloadReporter(world),
    s3: world.s3,
    hub: world.hub,
    inputShape,
    frames,
    ...(weights !== undefined && { weights: { source: asSource(weights) } }),
  });
  for (const warning of model.warnings ?? []) writeText(world.stderr, `warning: ${warning}\n`);
  return modelSummary(source, adaptToClips(model, { frames, cut }), cut);
}

function adaptToClips<Model extends Pick<ModelSource, 'graph' | 'defaultCut'>>(
  model: Model,
  { frames, cut = model.defaultCut }: { readonly frames: number | undefined; readonly cut: string | undefined },
): Model {
  if (frames === undefined) return model;
  return { ...model, ...inflatedModel(model, { cut, sampleShape: [frames, ...inputShapeOf(model.graph)] }) };
}

/** Replaces job field names in error messages with the corresponding flags. */
async function withFlagNames<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    const message = thrown.message
      .replace(/^spec\.model\.weights\.source: /, '--weights: ')
      .replace(/^spec\.model\.cut: /, '--cut: ')
      .replace(/^spec\.model\.source: /, '')
      .replace(/^spec\.model\.input: /, '--size: ')
      .replaceAll(/(?:spec\.)?model\.input\.(size|frames)/g, '--$1');
    throw new ThawError(thrown.code, message, { data: thrown.data, cause: thrown });
  }
}
