// Converts shape operations (data movement and tensors built from sizes) to ONNX nodes.

import type { Result, ShapeOperation, Value } from '../program/program.ts';
import { axisIn, byAxis, type Layout } from './channels-first.ts';
import type { GraphBuilder, NewNode } from './graph-builder.ts';

export interface ResultInLayout {
  readonly result: Result;
  /** The layout in which the operation is computed. */
  readonly layout: Layout;
}

/** A Slice end beyond any axis length. */
const toEnd = 2 ** 53 - 1;

export function shapeNode(
  builder: GraphBuilder,
  operation: ShapeOperation,
  { result, layout }: ResultInLayout,
): NewNode {
  const { name, rank, producer } = result;
  const [x, other] = producer.inputs as [Value, Value];
  const { integers } = builder;
  if (operation.kind === 'concat') {
    const inputs = producer.inputs.map((input) => builder.nameOf(input, layout));
    return { type: 'Concat', inputs, attributes: { axis: axisIn(operation.axis, rank, layout) } };
  }
  const from = builder.nameOf(x, layout);
  const second = (): string => builder.nameOf(other, 'last');
  switch (operation.kind) {
    case 'shape':
      return { type: 'Shape', inputs: [from] };
    case 'reshape':
      return {
        type: 'Reshape',
        inputs: [from, layout === 'first' ? integers(byAxis(numbersIn(other), layout)) : second()],
      };
    case 'transpose':
      return { type: 'Transpose', inputs: [from], attributes: { perm: operation.order } };
    case 'slice': {
      const [begin, size] = [operation.begin, operation.size].map((one) => byAxis(one, layout)) as [number[], number[]];
      const cut = [...begin.keys()].filter((axis) => begin[axis] !== 0 || size[axis] !== -1);
      const ends = cut.map((axis) => (size[axis] === -1 ? toEnd : (begin[axis] as number) + (size[axis] as number)));
      const starts = cut.map((axis) => begin[axis] as number);
      return { type: 'Slice', inputs: [from, integers(starts), integers(ends), integers(cut)] };
    }
    case 'take':
      return { type: 'Slice', inputs: [from, integers([0]), second(), integers([0])] };
    case 'pad': {
      const sides = byAxis(operation.sides, layout);
      const pads = [...sides.map(([before]) => before), ...sides.map(([, after]) => after)];
      return { type: 'Pad', inputs: [from, integers(pads)] };
    }
    case 'gather':
      return { type: 'Gather', inputs: [from, second()], attributes: { axis: axisIn(operation.axis, x.rank, layout) } };
    case 'above': {
      const shape = builder.add(`${name}/shape`, { type: 'Concat', inputs: [from, from], attributes: { axis: 0 } });
      const filled = builder.add(`${name}/filled`, {
        type: 'Expand',
        inputs: [builder.number(operation.value), shape],
      });
      const diagonal = integers([1]);
      return { type: 'Trilu', inputs: [filled, diagonal], attributes: { upper: 1 } };
    }
  }
}

/** Returns the values of a constant shape tensor. */
function numbersIn({ producer }: Value): number[] {
  return producer.kind === 'constant' ? Array.from(producer.read(), Number) : [];
}
