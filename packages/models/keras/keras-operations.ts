// Replaces raw operations in a Keras topology, such as `x / 127.5 - 1` or keras.applications' preprocess_input, with
// equivalent layers. Keras 3 stores each operation as a class, Keras 2 as a TensorFlow function.

export interface KerasLayer {
  readonly class_name: string;
  /** The module that the class comes from, in Keras 3. */
  readonly module?: unknown;
  readonly name?: string;
  readonly config: Record<string, unknown>;
  readonly inbound_nodes?: unknown;
  /** Registered name of a custom class in Keras 3. Built-in classes have null or the class name. */
  readonly registered_name?: unknown;
}

/** Pseudo-class for a channel permutation, which has no Keras layer. `config.order` lists the source channels. */
export const channelOrderKind = 'order of channels';

interface Operation {
  readonly name: string;
  /** The operation's TensorFlow function name, such as `truediv`. */
  readonly op: string;
  readonly operands: readonly unknown[];
}

/** Returns the layers with operations replaced. Operations without an equivalent layer are unchanged. */
export function withoutOperations(listed: readonly KerasLayer[]): readonly KerasLayer[] {
  const operations = new Map(listed.flatMap((layer) => operationOf(layer) ?? []).map((one) => [one.name, one]));
  if (operations.size === 0) return listed;
  const absorbed = new Set<string>();
  const layers = listed.map((layer) => {
    const operation = operations.get(String(layer.name ?? layer.config.name));
    if (!operation) return layer;
    const order = reversed(operation) ?? stacked(operation, operations, absorbed);
    return order ?? rescaling(operation) ?? activation(operation) ?? layer;
  });
  return layers.filter(({ name }) => !absorbed.has(String(name)));
}

function operationOf({ class_name: kind, module, name, config, inbound_nodes: nodes }: KerasLayer): Operation[] | null {
  const [node] = Array.isArray(nodes) ? (nodes as unknown[]) : [];
  const layerName = String(name ?? config.name);
  if (/^keras\.(src\.)?ops\./.test(String(module))) {
    const { args } = (node ?? {}) as { args?: unknown };
    const op = kind === 'TrueDivide' ? 'truediv' : kind.toLowerCase();
    return Array.isArray(args) ? [{ name: layerName, op, operands: args }] : null;
  }
  if (kind !== 'TFOpLambda' && kind !== 'SlicingOpLambda') return null;
  const [from, , , options] = (Array.isArray(node) ? node : []) as unknown[];
  const { name: _, data_format: _format, ...others } = (options ?? {}) as Readonly<Record<string, unknown>>;
  const op = String(config.function).split('.').at(-1) as string;
  return [{ name: layerName, op, operands: [[from, 0, 0], ...Object.values(others)] }];
}

/** Name of the layer that an operand comes from; null for a constant. */
function sourceOf(operand: unknown): string | null {
  if (Array.isArray(operand)) return typeof operand[0] === 'string' ? operand[0] : null;
  const history = (operand as { config?: { keras_history?: unknown } } | null)?.config?.keras_history;
  return Array.isArray(history) ? String(history[0]) : null;
}

/** A number, or one for each channel; null for anything else. */
function constantOf(operand: unknown): number | readonly number[] | null {
  const value = (operand as { config?: { value?: unknown } } | null)?.config?.value ?? operand;
  const numbers = [value].flat(Number.POSITIVE_INFINITY);
  let inner = value;
  while (Array.isArray(inner) && Array.isArray(inner[0])) inner = inner[0];
  const isOneAxis = !Array.isArray(inner) || inner.length === numbers.length;
  if (!isOneAxis || numbers.length === 0 || !numbers.every(Number.isFinite)) return null;
  return numbers.length === 1 ? (numbers[0] as number) : (numbers as number[]);
}

function layer(kind: string, name: string, from: string, config: object): KerasLayer {
  return { class_name: kind, name, config: { ...config, name }, inbound_nodes: [[[from, 0, 0, {}]]] };
}

type Scaling = (constant: number) => { readonly scale: number; readonly offset: number };

/** Scale and offset equivalent to `x op constant`, by operation name. */
const scalings: Readonly<Record<string, Scaling>> = {
  add: (constant) => ({ scale: 1, offset: constant }),
  bias_add: (constant) => ({ scale: 1, offset: constant }),
  subtract: (constant) => ({ scale: 1, offset: -constant }),
  multiply: (constant) => ({ scale: constant, offset: 0 }),
  truediv: (constant) => ({ scale: 1 / constant, offset: 0 }),
  divide: (constant) => ({ scale: 1 / constant, offset: 0 }),
};

/** Scale and offset equivalent to `constant op x`. */
const swappedScalings: typeof scalings = {
  add: scalings.add as Scaling,
  multiply: scalings.multiply as Scaling,
  subtract: (constant) => ({ scale: -1, offset: constant }),
};

function rescaling({ name, op, operands }: Operation): KerasLayer | null {
  if (op === 'negative' && operands.length === 1)
    return rescaling({ name, op: 'multiply', operands: [...operands, -1] });
  const [left, right] = operands;
  const isSwapped = sourceOf(left) === null;
  const from = sourceOf(isSwapped ? right : left);
  const constant = constantOf(isSwapped ? left : right);
  const known = isSwapped ? swappedScalings : scalings;
  const scaling = Object.hasOwn(known, op) ? known[op] : undefined;
  if (operands.length !== 2 || from === null || constant === null || !scaling) return null;
  const parts = [constant].flat().map(scaling);
  const values = (key: 'scale' | 'offset'): number | number[] => {
    const [first = 0, ...others] = parts.map((part) => part[key]);
    return others.every((value) => value === first) ? first : [first, ...others];
  };
  return layer('Rescaling', name, from, { scale: values('scale'), offset: values('offset') });
}

/** Functions that become an Activation layer. Softmax has the same name as its layer and is read as that layer. */
const activations = new Set(['relu', 'relu6', 'sigmoid', 'tanh', 'silu', 'elu']);

function activation({ name, op, operands }: Operation): KerasLayer | null {
  const [from] = operands.map(sourceOf);
  return activations.has(op) && typeof from === 'string' && operands.length === 1
    ? layer('Activation', name, from, { activation: op })
    : null;
}

/** Recognizes x[..., ::-1] as a channel permutation. */
function reversed({ name, op, operands }: Operation): KerasLayer | null {
  const [x, slices] = operands;
  const from = sourceOf(x);
  const [rest, last, ...more] = op === 'getitem' && Array.isArray(slices) ? (slices as unknown[]) : [];
  const { start, stop, step } = ((last as { config?: object } | undefined)?.config ?? last ?? {}) as Record<
    string,
    unknown
  >;
  const isWhole = start === null && stop === null && step === -1 && more.length === 0;
  return isWhole && isEllipsis(rest) && from !== null
    ? layer(channelOrderKind, name, from, { order: 'reversed' })
    : null;
}

const isEllipsis = (part: unknown): boolean => (part as { class_name?: unknown } | null)?.class_name === '__ellipsis__';

/** The channel that x[..., k] takes. */
function channelOf({
  op,
  operands: [x, slices],
}: Operation): { readonly from: string; readonly channel: number } | null {
  const from = sourceOf(x);
  const [rest, channel, ...more] = op === 'getitem' && Array.isArray(slices) ? (slices as unknown[]) : [];
  return from !== null && isEllipsis(rest) && Number.isInteger(channel) && more.length === 0
    ? { from, channel: channel as number }
    : null;
}

/** Recognizes a stack of single-channel slices as a channel permutation, and adds the slices' names to `absorbed`. */
function stacked(
  { name, op, operands: [parts] }: Operation,
  operations: ReadonlyMap<string, Operation>,
  absorbed: Set<string>,
): KerasLayer | null {
  if (op !== 'stack' || !Array.isArray(parts)) return null;
  const names = parts.map(sourceOf);
  const channelSlices = names.map((one) => {
    const operation = one === null ? undefined : operations.get(one);
    return operation ? channelOf(operation) : null;
  });
  const order = channelSlices.map((one) => one?.channel ?? -1);
  const [first] = channelSlices;
  const isWhole = order.toSorted((a, b) => a - b).every((channel, position) => channel === position);
  if (!first || !isWhole || channelSlices.some((one) => one?.from !== first.from)) return null;
  for (const one of names) absorbed.add(one as string);
  return layer(channelOrderKind, name, first.from, { order });
}
