// The table of benchmarks that compare Thaw's numerical results with a reference.

import type { LossMaskResult } from '../../../bench/chat/loss-masks.ts';
import type { PrecisionResult } from '../../../bench/compile/precision.ts';
import type { ProductsResult } from '../../../bench/engine/products.ts';
import { meanOf } from '../../../bench/harness/statistics.ts';
import type { CommandResult } from '../../../bench/inference/embeddings.ts';
import type { ImportResult } from '../../../bench/models/onnx-import.ts';
import { found, twoDecimals } from './cells.ts';
import type { Summary } from './summary-tables.ts';

function countText<Item>(items: readonly Item[], isCounted: (item: Item) => boolean): string {
  return `${items.filter(isCounted).length} of ${items.length}`;
}

export const parity: Summary = {
  header: ['measurement', 'result'],
  parts: {
    'onnx-import': (results: readonly ImportResult[]) =>
      results.map(({ name, native, models }) => {
        const passed = countText(models, ({ passes }) => passes);
        return name === 'popular'
          ? ['Popular timm architectures that load from ONNX', `${passed} (natively: ${native})`]
          : ["Other ONNX architectures that match PyTorch's logits with random weights, and train", passed];
      }),
    embeddings: (results: readonly CommandResult[]) => {
      const printed = (value: RegExp) => String(value.exec(found(results, ({ stdout }) => value.test(stdout)).stdout));
      return [
        ["MiniLM embeddings: largest difference from sentence-transformers'", printed(/(?<=max difference )\S+/)],
        ["ResNet-18 embeddings: mean cosine similarity to timm's", printed(/(?<=embedding: mean )[\d.]+/)],
      ];
    },
    'loss-masks': (results: readonly LossMaskResult[]) => [
      [
        "Chat templates with the same prompts and loss masks as TRL's `assistant_only_loss`",
        countText(results, ({ identical, replies }) => identical === replies),
      ],
    ],
    products: (results: readonly ProductsResult[]) =>
      results.map(({ network, frozen, gradients }) => [
        `${network} in bfloat16: error of features / gradients`,
        `${frozen.distance.toPrecision(2)} / ${gradients.distance.toPrecision(2)}, ` +
          `in ${twoDecimals(frozen.ratio)} / ${twoDecimals(gradients.ratio)} of the time`,
      ]),
    precision: (results: readonly PrecisionResult[]) => {
      const row = (title: string, side: 'thaw' | 'torch' | 'float32') => [
        `V-JEPA 2, ${title}: error of loss / gradient`,
        (['loss', 'gradient'] as const)
          .map((of) => meanOf(results.map((one) => one[side][of])).toPrecision(2))
          .join(' / '),
      ];
      return [
        row('compiled in bfloat16', 'thaw'),
        row("PyTorch's autocast", 'torch'),
        row('Thaw vs. PyTorch in float32', 'float32'),
      ];
    },
  },
};
