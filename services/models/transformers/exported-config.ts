// Writes the config.json of a result, for the class of transformers that computes the same. There is none for every
// head: a result with another one keeps Thaw's own names.

import type { Graph } from '@thaw/common/model/graph.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/common/model/grid.ts';
import { transformerFacts } from './families.ts';
import { type ClipFacts, isOfClips, isOfPictures, type TextFamily, type TransformerFacts } from './family.ts';
import { pictureGraph } from './picture-graph.ts';
import { separatorIn } from './separator.ts';
import { textGraph } from './text-graph.ts';

export interface ExportedConfig {
  readonly config: Readonly<Record<string, unknown>>;
  readonly facts: TransformerFacts;
}

/**
 * The config of a graph; null where no class of transformers computes the same. `source`: config.json of the network
 * that the result began as.
 */
export function exportedConfig(graph: Graph, source: object, labels: readonly string[]): ExportedConfig | null {
  const what = 'the result';
  const before = transformerFacts(source, what);
  // Networks for clips keep Thaw's own names: the file of each family says why.
  if (!before || isOfClips(before)) return null;
  const [height = 0, width = height] = inputShapeOf(graph);
  if (isOfPictures(before) && height !== width) return null;
  const ending = isOfPictures(before) ? 'ForImageClassification' : textEnding(before.family, graph, labels);
  const names = ending === 'ForQuestionAnswering' ? ['LABEL_0', 'LABEL_1'] : labels;
  const config = {
    ...source,
    architectures: [`${before.family.className}${ending}`],
    dtype: 'float32',
    torch_dtype: 'float32',
    ...(isOfPictures(before) && { image_size: height }),
    ...(/For(Sequence|Image)/.test(ending) && { problem_type: 'single_label_classification' }),
    ...(names.length > 0 && {
      id2label: Object.fromEntries(names.entries()),
      label2id: Object.fromEntries(names.map((label, id) => [label, id])),
    }),
  };
  const facts = transformerFacts(config, what) as Exclude<TransformerFacts, ClipFacts>;
  const like = isOfPictures(facts)
    ? pictureGraph(facts, { height, width })
    : textGraph(
        { ...facts, labels },
        {
          places: height,
          isPooled: true,
          hasTokenHead: true,
          separator: separatorIn(graph),
        },
      );
  return shapeOf(graph) === shapeOf(like) ? { config, facts } : null;
}

/** How the name of the class in transformers ends, by what the network answers. */
function textEnding({ writer }: TextFamily, graph: Graph, labels: readonly string[]): string {
  if (writer) return writer;
  const isOfTokens = outputShapeOf(graph).length > 1;
  if (labels.length > 0) return isOfTokens ? 'ForTokenClassification' : 'ForSequenceClassification';
  return isOfTokens ? 'ForQuestionAnswering' : 'Model';
}

/** What a network computes, without its names. Dropout does nothing in a finished network, and is left out. */
function shapeOf({ layers }: Graph): string {
  const computed = layers.filter(({ kind }) => kind !== 'Dropout');
  return JSON.stringify(
    computed.map(({ kind, outputShape, config }) => [kind, outputShape, config.activation ?? 'linear']),
  );
}
