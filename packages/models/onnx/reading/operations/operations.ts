// The table of supported ONNX operators, and the check that rejects a file with any other operator.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isStandard, type OnnxModel, type OnnxNode } from '../onnx-model.ts';
import type { Operation, Operations } from './call.ts';
import { constantOperations } from './constant-folding.ts';
import { convPoolOperations } from './conv-pool.ts';
import { einsum } from './einsum.ts';
import { elementwiseOperations } from './elementwise.ts';
import { matmulOperations } from './matmul.ts';
import { resize } from './resize.ts';
import { shapeOperations } from './shapes.ts';
import { statisticOperations } from './statistics.ts';

export const operations: Operations = {
  ...convPoolOperations,
  ...matmulOperations,
  ...statisticOperations,
  ...elementwiseOperations,
  ...shapeOperations,
  ...constantOperations,
  Einsum: einsum,
  Resize: resize,
};

export function operationOf(node: OnnxNode): Operation | undefined {
  return isStandard(node) && Object.hasOwn(operations, node.opType) ? operations[node.opType] : undefined;
}

/** Oldest supported opset. Earlier ones have different broadcasting rules. */
const versionMin = 7;
const namesShownMax = 5;

/** Causes of unsupported operators, each with a remedy. The first match is reported. */
const reasons = [
  {
    fits: ({ opType }: OnnxNode) => /^Q[A-Z]|[qQ]uantize|Integer|NBits|Bnb4/.test(opType),
    kind: 'a quantized model, which cannot be trained',
    expected: 'the unquantized file',
  },
  {
    fits: (node: OnnxNode) => /^com\.microsoft/.test(node.domain) || /^(Attention|RotaryEmbedding)$/.test(node.opType),
    kind: 'a model with runtime-specific fused operators',
    expected: 'the unoptimized file, with opset 20 or lower',
  },
  {
    fits: ({ opType }: OnnxNode) => /^(Group|RMS)Normalization$/.test(opType),
    kind: 'fused normalization operators',
    expected: 'an export with opset 20 or lower',
  },
  {
    fits: () => true,
    kind: 'unsupported operators',
    expected: 'the operators of image classification models (docs/onnx.md)',
  },
];

/** Throws NotSupported, naming the operators that are not in the table. Reads no weights. */
export function requireOperations({ nodes, version }: OnnxModel, what: string): void {
  const unknown = nodes.filter((node) => !operationOf(node));
  for (const { fits, kind, expected } of reasons) {
    const found = unknown.filter(fits);
    if (found.length === 0) continue;
    const names = [...new Set(found.map((node) => (isStandard(node) ? node.opType : `${node.domain}.${node.opType}`)))];
    const shown = `${names.slice(0, namesShownMax).join(', ')}${names.length > namesShownMax ? ' and others' : ''}`;
    const first = found[0]?.name ? `, first at the node "${found[0].name}"` : '';
    throw new ThawError('NotSupported', `${what}: found ${kind} (${shown}${first}); expected ${expected}`);
  }
  if (version >= versionMin) return;
  throw new ThawError('NotSupported', `${what}: found opset ${version}; expected at least ${versionMin}`);
}
