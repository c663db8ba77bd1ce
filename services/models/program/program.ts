// A network as a list of few operations on tensors: what files of ONNX and TensorFlow are written from. Shapes are
// those of tfjs, with channels last. A size that the caller of the file chooses is a prime number that stands for it,
// see open-sizes.ts.

export type ValueType = 'float32' | 'int32' | 'int64';

/** A tensor of the program: an input, a constant, or what an operation gives. */
export interface Value {
  /** The name for people who look into the file, such as `backbone/conv1/conv`. */
  readonly name: string;
  readonly shape: readonly number[];
  readonly rank: number;
  readonly type: ValueType;
  readonly made: Made;
}

export type Made =
  | { readonly kind: 'input' }
  /** The values are read when they are written, so that a program can be looked at without any. */
  | { readonly kind: 'constant'; readonly read: () => Values }
  | {
      readonly kind: 'operation';
      readonly operation: Operation;
      readonly inputs: readonly Value[];
      /** The name of its node in a file of ONNX, where that is not the value's. */
      readonly node?: string | undefined;
    };

export type Values = Float32Array | Int32Array | BigInt64Array;

export interface Window {
  readonly strides: readonly [number, number];
  readonly padding: 'same' | 'valid';
}

export type Operation = NumberOperation | ShapeOperation | SlidingOperation | OnnxOperation;

/** A whole layer as one node of ONNX, for a network that was read from such nodes. All inputs but the first are weights. */
export interface OnnxOperation {
  readonly kind: 'onnx';
  readonly type: string;
  readonly attributes: Readonly<Record<string, number | { readonly float: number }>>;
  readonly hasChannelsFirst?: boolean;
}

/** Operations that compute numbers from numbers in the same places, or from all along some axes. */
export type NumberOperation =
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
  /** The product of matrices, the second of which may be transposed. */
  | { readonly kind: 'matMul'; readonly isTransposed: boolean };

/** Operations that move numbers, or make them from sizes. */
export type ShapeOperation =
  /** The input's shape, int64. */
  | { readonly kind: 'shape' }
  /** The second input is the new shape, int64; one size may be -1, which is what is left. */
  | { readonly kind: 'reshape' }
  | { readonly kind: 'transpose'; readonly order: readonly number[] }
  /** A size of -1 reaches to the end. */
  | { readonly kind: 'slice'; readonly begin: readonly number[]; readonly size: readonly number[] }
  /** The first rows, as many as the second input says: int64, [1]. */
  | { readonly kind: 'take' }
  | { readonly kind: 'concat'; readonly axis: number }
  /** Adds zeros before and after each axis. */
  | { readonly kind: 'pad'; readonly sides: readonly (readonly [number, number])[] }
  /** The entries of the first input along an axis that the second one names. */
  | { readonly kind: 'gather'; readonly axis: number }
  /** A square matrix, as large as the input says (int64, [1]), with `value` above the diagonal and 0 elsewhere. */
  | { readonly kind: 'above'; readonly value: number };

/** Operations that slide a window over pictures. */
export type SlidingOperation =
  /** Kernels are [height, width, inputs, outputs]; by channel [height, width, channels, multiplier]. For ONNX a bias may follow. */
  | ({ readonly kind: 'conv' | 'convByChannel'; readonly dilations: readonly [number, number] } & Window)
  | ({ readonly kind: 'maxPool' | 'averagePool'; readonly size: readonly [number, number] } & Window);

export type Unary =
  | 'abs'
  | 'log'
  | 'softplus'
  | 'relu'
  | 'sigmoid'
  | 'tanh'
  | 'elu'
  | 'erf'
  | 'exp'
  | 'sqrt'
  | 'neg'
  | 'sin'
  | 'cos';
export type Binary = 'add' | 'sub' | 'mul' | 'div' | 'maximum' | 'minimum';

export interface Program {
  /** Names of the sizes that the caller chooses, by the numbers that stand for them. */
  readonly open: ReadonlyMap<number, string>;
  readonly inputs: readonly Value[];
  /** The outputs by their names in the file. */
  readonly outputs: Readonly<Record<string, Value>>;
  /** Set where inputs and outputs of four axes are no pictures, so that no format moves their channels. */
  readonly keepsAxes?: true;
  /** Set where pictures come with their channels last in every format. */
  readonly takesChannelsLast?: boolean;
}

/** What an operation gives, with the operation. */
export type Result = Value & { readonly made: Extract<Made, { kind: 'operation' }> };

/** The results that the outputs depend on, each after its own inputs. */
export function resultsOf({ outputs }: Program): readonly Result[] {
  const found = new Set<Value>();
  const waiting = Object.values(outputs).reverse();
  // A value is looked at twice: first its inputs are put before it, then it is found. Deep networks need no deep stack.
  const opened = new Set<Value>();
  while (waiting.length > 0) {
    const value = waiting.at(-1) as Value;
    const inputs = value.made.kind === 'operation' && !opened.has(value) ? value.made.inputs : [];
    opened.add(value);
    const missing = inputs.filter((input) => !found.has(input));
    if (missing.length > 0) waiting.push(...missing.toReversed());
    else found.add(waiting.pop() as Value);
  }
  return [...found].filter((value): value is Result => value.made.kind === 'operation');
}
