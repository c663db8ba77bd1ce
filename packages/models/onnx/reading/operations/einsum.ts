// Translates a two-operand Einsum into a matmul.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { ModelBuilder } from '../values/model-builder.ts';
import { sumAlong } from '../values/reduce.ts';
import { reshaped, transposed } from '../values/shape-ops.ts';
import { sizeOf, unsupported, type Value } from '../values/value.ts';
import { type Call, inputOf, stringOf } from './call.ts';
import { batchedMatmul } from './matmul.ts';

type Letters = readonly string[];

/** A tensor with a letter for each axis. */
interface Term {
  readonly value: Value;
  readonly letters: Letters;
}

export function einsum(call: Call): Value {
  const { net } = call;
  const [leftAxes = [], rightAxes = [], outputAxes = []] = lettersOf(stringOf(call, 'equation', ''));
  const left = { value: inputOf(call, 0), letters: leftAxes };
  const right = { value: inputOf(call, 1), letters: rightAxes };
  const outer = leftAxes.filter((letter) => rightAxes.includes(letter) && outputAxes.includes(letter));
  const inner = leftAxes.filter((letter) => rightAxes.includes(letter) && !outputAxes.includes(letter));
  const rows = leftAxes.filter((letter) => !rightAxes.includes(letter));
  const columns = rightAxes.filter((letter) => !leftAxes.includes(letter));
  const batchGroups = outer.map((letter) => [letter]);
  const flat = batchedMatmul(
    net,
    grouped(net, left, [...batchGroups, rows, inner]),
    grouped(net, right, [...batchGroups, inner, columns]),
  );
  const shape = [...flat.shape.slice(0, -2), ...sizesOf(left, rows), ...sizesOf(right, columns)];
  const whole = { value: reshaped(net, flat, shape), letters: [...outer, ...rows, ...columns] };
  // A subscript that occurs in only one operand and not in the output is summed last.
  const summed = whole.letters.filter((letter) => !outputAxes.includes(letter));
  const ordered = grouped(net, whole, [...outputAxes.map((letter) => [letter]), summed]);
  return reshaped(net, sumAlong(net, ordered, [outputAxes.length]), sizesOf(whole, outputAxes));
}

/** Parses the subscripts of both operands and of the output. */
function lettersOf(equation: string): Letters[] {
  const [, ...parts] = /^([a-z]+),([a-z]+)->([a-z]*)$/i.exec(equation.replaceAll(' ', '')) ?? [];
  if (parts.length > 0 && parts.every((part) => new Set(part).size === part.length))
    return parts.map((part) => [...part]);
  throw unsupported(`the equation "${equation}"`, 'two operands with a distinct letter for each axis');
}

function sizesOf({ value, letters }: Term, some: Letters): number[] {
  return some.map((letter) => sizeOf(value, letters.indexOf(letter)));
}

/** The tensor with one axis for each group of letters. */
function grouped(net: ModelBuilder, term: Term, groups: readonly Letters[]): Value {
  const order = groups.flat().map((letter) => term.letters.indexOf(letter));
  const shape = groups.map((group) => elementsOf(sizesOf(term, group)));
  return reshaped(net, transposed(term.value, order), shape);
}
