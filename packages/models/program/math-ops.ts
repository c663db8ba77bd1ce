// Tracing versions of tfjs' elementwise and reduction operations.

import type { Binary, Unary, Value } from './program.ts';
import type { Operand, Recording, Shape } from './recording.ts';
import { foldBinary, foldUnary, isConstant } from './values.ts';

type Along = number | readonly number[];

export function mathOps(recording: Recording) {
  const { add, nameOf, valueFor } = recording;
  const unary = (kind: Unary, fold?: (x: number) => number) => (x: Value) =>
    fold && isConstant(x) ? foldUnary({ name: nameOf(kind), shape: x.shape }, x, fold) : add({ kind }, [x], x.shape);
  const binary = (kind: Binary) => (left: Operand, right: Operand) => {
    const inputs = [valueFor(left), valueFor(right)] as const;
    const shape = broadcastShape(inputs[0].shape, inputs[1].shape);
    return foldBinary({ name: nameOf(kind), shape }, kind, inputs) ?? add({ kind }, inputs, shape);
  };
  const reduction =
    (kind: 'mean' | 'max') =>
    (x: Value, along: Along, keepsAxes = false) => {
      const axes = [along].flat().map((axis) => (axis < 0 ? axis + x.rank : axis));
      const ones = x.shape.map((size, axis) => (axes.includes(axis) ? 1 : size));
      const shape = keepsAxes ? ones : ones.filter((_, axis) => !axes.includes(axis));
      return add({ kind, axes, keepsAxes }, [x], shape);
    };
  const mul = binary('mul');
  const clipByValue = (x: Value, min: number, max: number) => add({ kind: 'clip', min, max }, [x], x.shape);
  return {
    add: binary('add'),
    sub: binary('sub'),
    mul,
    div: binary('div'),
    maximum: binary('maximum'),
    minimum: binary('minimum'),
    square: (x: Value) => mul(x, x),
    sqrt: unary('sqrt', Math.sqrt),
    neg: unary('neg', (x) => -x),
    abs: unary('abs'),
    exp: unary('exp'),
    log: unary('log'),
    softplus: unary('softplus'),
    sin: unary('sin'),
    cos: unary('cos'),
    erf: unary('erf'),
    relu: unary('relu'),
    relu6: (x: Value) => clipByValue(x, 0, 6),
    elu: unary('elu'),
    sigmoid: unary('sigmoid'),
    tanh: unary('tanh'),
    clipByValue,
    leakyRelu: (x: Value, alpha: number) => add({ kind: 'leakyRelu', alpha }, [x], x.shape),
    step: (x: Value) => add({ kind: 'step' }, [x], x.shape),
    softmax: (x: Value) => add({ kind: 'softmax' }, [x], x.shape),
    mean: reduction('mean'),
    max: reduction('max'),
    /** Exported files run only the forward pass, so a layer's custom gradient is dropped. */
    customGrad: (compute: (x: Value, save: () => void) => { readonly value: Value }) => (x: Value) =>
      compute(x, () => undefined).value,
  };
}

/** Returns the NumPy-style broadcast shape of two inputs. */
function broadcastShape(a: Shape, b: Shape): Shape {
  const [long, short] = a.length >= b.length ? [a, b] : [b, a];
  const skipped = long.length - short.length;
  return long.map((size, axis) => (axis < skipped || size !== 1 ? size : (short[axis - skipped] as number)));
}
