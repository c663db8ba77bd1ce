// Builds a trained model's config.json for the equivalent transformers class. If no class matches the head, the model
// is exported with Thaw's own weight names.

import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/graph/grid.ts';
import { labelMaps } from '../exportable-model.ts';
import {
  type ClipFacts,
  isImageTransformer,
  isVideoTransformer,
  type TextFamily,
  type TransformerFacts,
} from './family.ts';
import { imageGraph } from './image-graph.ts';
import { configWithoutPooling, hasMeanPooling } from './pooling-block.ts';
import { transformerFacts } from './read-config.ts';
import { separatorIn } from './separator.ts';
import { textGraph } from './text-graph.ts';

export interface ExportedConfig {
  readonly config: Readonly<Record<string, unknown>>;
  readonly facts: TransformerFacts;
}

/**
 * Returns the config for a graph, or null if no transformers class is equivalent. `source` is the pretrained model's
 * config.json.
 */
export function exportedConfig(graph: Graph, source: object, labels: readonly string[]): ExportedConfig | null {
  const what = 'the trained model';
  const sourceFacts = transformerFacts(source, what);
  // No class has the head of a video model, which keeps Thaw's own names. video/ exports it with a Python module.
  if (!sourceFacts || isVideoTransformer(sourceFacts)) return null;
  const [height = 0, width = height] = inputShapeOf(graph);
  if (isImageTransformer(sourceFacts) && height !== width) return null;
  const suffix = isImageTransformer(sourceFacts)
    ? 'ForImageClassification'
    : textClassSuffix(sourceFacts.family, graph, labels);
  const names = suffix === 'ForQuestionAnswering' ? ['LABEL_0', 'LABEL_1'] : labels;
  const config = {
    ...configWithoutPooling(source).config,
    architectures: [`${sourceFacts.family.className}${suffix}`],
    dtype: 'float32',
    torch_dtype: 'float32',
    ...(isImageTransformer(sourceFacts) && { image_size: height }),
    ...(/For(Sequence|Image)/.test(suffix) && { problem_type: 'single_label_classification' }),
    ...(names.length > 0 && labelMaps(names)),
  };
  const facts = transformerFacts(config, what) as Exclude<TransformerFacts, ClipFacts>;
  const referenceGraph = isImageTransformer(facts)
    ? imageGraph(facts, { height, width })
    : textGraph(
        { ...facts, labels },
        {
          sequenceLength: height,
          isPooled: true,
          poolsMean: hasMeanPooling(graph),
          hasTokenHead: true,
          separator: separatorIn(graph),
        },
      );
  return structureOf(graph) === structureOf(referenceGraph) ? { config, facts } : null;
}

/** Returns the suffix of the transformers class name for the model's outputs. */
function textClassSuffix({ causalLmSuffix }: TextFamily, graph: Graph, labels: readonly string[]): string {
  if (causalLmSuffix) return causalLmSuffix;
  const isPerToken = outputShapeOf(graph).length > 1;
  if (labels.length > 0) return isPerToken ? 'ForTokenClassification' : 'ForSequenceClassification';
  return isPerToken ? 'ForQuestionAnswering' : 'Model';
}

/** Returns a graph's structure without layer names. Dropout is omitted because it has no effect in inference. */
function structureOf({ layers }: Graph): string {
  const computed = layers.filter(({ kind }) => kind !== 'Dropout');
  return JSON.stringify(
    computed.map(({ kind, outputShape, config }) => [kind, outputShape, config.activation ?? 'linear']),
  );
}
