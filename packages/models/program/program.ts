// A program is a model traced into a small set of tensor operations: the intermediate representation for ONNX and
// SavedModel export. Shapes are channels-last, as in tfjs. Primes represent dynamic dimensions; see dynamic-axes.ts.

export type ValueType = 'float32' | 'int32' | 'int64';

/** A tensor of the program: an input, a constant or the result of an operation. */
export interface Value {
  /** Human-readable name in the exported file, such as `backbone/conv1/conv`. */
  readonly name: string;
  readonly shape: readonly number[];
  readonly rank: number;
  readonly type: ValueType;
  readonly producer: Producer;
}

export type Producer =
  | { readonly kind: 'input' }
  /** Values are read lazily during writing, so a program can be inspected without weights. */
  | { readonly kind: 'constant'; readonly read: () => Values }
  | {
      readonly kind: 'operation';
      readonly operation: Operation;
      readonly inputs: readonly Value[];
      /** ONNX node name, if it differs from the value's name. */
      readonly node?: string | undefined;
    };

export type Values = Float32Array | Int32Array | BigInt64Array;

export interface Window {
  readonly strides: readonly [number, number];
  readonly padding: 'same' | 'valid';
}

export type Operation = MathOperation | ShapeOperation | ConvPoolOperation | OnnxOperation;

/** A whole layer as one ONNX node, for a model imported from ONNX. All inputs but the first are weights. */
export interface OnnxOperation {
  readonly kind: 'onnx';
  readonly type: string;
  readonly attributes: Readonly<Record<string, number | { readonly float: number }>>;
  readonly hasChannelsFirst?: boolean;
}

/** Elementwise operations, reductions and matmul. */
export type MathOperation =
  | { readonly kind: Unary }
  | { readonly kind: Binary }
  /** Softmax along the last axis. */
  | { readonly kind: 'softmax' }
  | { readonly kind: 'leakyRelu'; readonly alpha: number }
  | { readonly kind: 'clip'; readonly min: number; readonly max: number }
  /** 1 where the input is above 0, else 0. */
  | { readonly kind: 'step' }
  | { readonly kind: 'cast' }
  | { readonly kind: 'mean' | 'max'; readonly axes: readonly number[]; readonly keepsAxes: boolean }
  /** Matmul, with an optionally transposed second operand. */
  | { readonly kind: 'matMul'; readonly isTransposed: boolean };

/** Operations that move data or build tensors from sizes. */
export type ShapeOperation =
  /** The input's shape, int64. */
  | { readonly kind: 'shape' }
  /** The second input is the new shape, int64. One dimension may be -1 and is then inferred. */
  | { readonly kind: 'reshape' }
  | { readonly kind: 'transpose'; readonly order: readonly number[] }
  /** A size of -1 reaches to the end. */
  | { readonly kind: 'slice'; readonly begin: readonly number[]; readonly size: readonly number[] }
  /** Takes the leading rows. The second input is their count: int64, [1]. */
  | { readonly kind: 'take' }
  | { readonly kind: 'concat'; readonly axis: number }
  /** Adds zeros before and after each axis. */
  | { readonly kind: 'pad'; readonly sides: readonly (readonly [number, number])[] }
  /** Gathers from the first input along an axis. The second input has the indices. */
  | { readonly kind: 'gather'; readonly axis: number }
  /** A square matrix with `value` above the diagonal and 0 elsewhere. The input is its size: int64, [1]. */
  | { readonly kind: 'above'; readonly value: number };

/** Convolution and pooling. */
export type ConvPoolOperation =
  /**
   * Kernels are [height, width, inputs, outputs], or [height, width, channels, multiplier] if depthwise. For ONNX, a
   * bias input may follow.
   */
  | ({ readonly kind: 'conv' | 'convByChannel'; readonly dilations: readonly [number, number] } & Window)
  | ({ readonly kind: 'maxPool' | 'averagePool'; readonly size: readonly [number, number] } & Window);

export function isConvOrPool(operation: Operation): operation is ConvPoolOperation {
  return 'strides' in operation;
}

const shapeKinds = ['shape', 'reshape', 'transpose', 'slice', 'take', 'concat', 'pad', 'gather', 'above'] as const;

export function isShapeOperation(operation: Operation): operation is ShapeOperation {
  return shapeKinds.some((kind) => kind === operation.kind);
}

/** ONNX and TensorFlow have the same names for these. */
export const unaryOperators = {
  relu: 'Relu',
  sigmoid: 'Sigmoid',
  tanh: 'Tanh',
  elu: 'Elu',
  erf: 'Erf',
  abs: 'Abs',
  exp: 'Exp',
  log: 'Log',
  softplus: 'Softplus',
  sqrt: 'Sqrt',
  neg: 'Neg',
  sin: 'Sin',
  cos: 'Cos',
} as const;

export type Unary = keyof typeof unaryOperators;
export type Binary = 'add' | 'sub' | 'mul' | 'div' | 'maximum' | 'minimum';

export interface Program {
  /** Names of the dynamic axes, keyed by the primes that represent them. */
  readonly dynamicAxes: ReadonlyMap<number, string>;
  readonly inputs: readonly Value[];
  /** The outputs by their names in the file. */
  readonly outputs: Readonly<Record<string, Value>>;
  /** Set if rank-4 inputs and outputs are not images, so that no format transposes them. */
  readonly keepsAxes?: true;
  /** Set if image inputs are channels-last in every format. */
  readonly takesChannelsLast?: boolean;
}

/** A value that an operation produces. */
export type Result = Value & { readonly producer: Extract<Producer, { kind: 'operation' }> };

/** Lists the results that the outputs depend on, in topological order. */
export function resultsOf({ outputs }: Program): readonly Result[] {
  const found = new Set<Value>();
  const waiting = Object.values(outputs).reverse();
  // Iterative post-order traversal: visit each value before and after its inputs, so deep models need no deep stack.
  const opened = new Set<Value>();
  while (waiting.length > 0) {
    const value = waiting.at(-1) as Value;
    const inputs = value.producer.kind === 'operation' && !opened.has(value) ? value.producer.inputs : [];
    opened.add(value);
    const missing = inputs.filter((input) => !found.has(input));
    if (missing.length > 0) waiting.push(...missing.toReversed());
    else found.add(waiting.pop() as Value);
  }
  return [...found].filter((value): value is Result => value.producer.kind === 'operation');
}
