// The table of the operations that Thaw reads, by ONNX' names, and the refusal of a file with any other.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isStandard, type OnnxModel, type OnnxNode } from '../onnx-model.ts';
import type { Operation, Operations } from './call.ts';
import { einsum } from './einsum.ts';
import { knownOperations } from './known.ts';
import { numberOperations } from './numbers.ts';
import { productOperations } from './products.ts';
import { resize } from './resize.ts';
import { shapeOperations } from './shapes.ts';
import { slidingOperations } from './sliding.ts';
import { statisticOperations } from './statistics.ts';

export const operations: Operations = {
  ...slidingOperations,
  ...productOperations,
  ...statisticOperations,
  ...numberOperations,
  ...shapeOperations,
  ...knownOperations,
  Einsum: einsum,
  Resize: resize,
};

export function operationOf(node: OnnxNode): Operation | undefined {
  return isStandard(node) && Object.hasOwn(operations, node.opType) ? operations[node.opType] : undefined;
}

/** The oldest version of the standard operations that is read. Earlier ones stretch shapes by other rules. */
const versionMin = 7;
const namesShownMax = 5;

/** Why a file has operations that Thaw does not read, with what to do about it. The first reason that fits is given. */
const reasons = [
  {
    fits: ({ opType }: OnnxNode) => /^Q[A-Z]|[qQ]uantize|Integer|NBits|Bnb4/.test(opType),
    kind: 'a quantised network, which cannot learn',
    expected: 'the file from before it was quantised',
  },
  {
    fits: (node: OnnxNode) => /^com\.microsoft/.test(node.domain) || /^(Attention|RotaryEmbedding)$/.test(node.opType),
    kind: 'a network whose operations were fused for a runtime',
    expected: 'the file from before it was optimised, of opset 20 or lower',
  },
  {
    fits: () => true,
    kind: 'a network with operations that Thaw does not read',
    expected: 'those of networks that classify pictures (docs/onnx.md)',
  },
];

/** Throws NotSupported, naming the operations that are not in the table. It looks at no weight. */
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
