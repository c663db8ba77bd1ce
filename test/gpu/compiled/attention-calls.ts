// The cases of fused attention that are compared with JAX, and a parser for the calls in an HLO module.

export const attentionCases = [
  { name: 'V-JEPA 2, training', shape: [6, 16, 784, 64], keyHeads: 16, isTaped: true, hasBias: false, isCausal: false },
  { name: 'ViT-B, inference', shape: [32, 12, 197, 64], keyHeads: 12, isTaped: false, hasBias: false, isCausal: false },
  {
    name: 'DistilBERT, training',
    shape: [16, 12, 128, 64],
    keyHeads: 12,
    isTaped: true,
    hasBias: true,
    isCausal: false,
  },
  { name: 'SmolLM2, training', shape: [2, 9, 128, 64], keyHeads: 3, isTaped: true, hasBias: true, isCausal: true },
  { name: 'SmolLM2, a short bucket', shape: [2, 9, 64, 64], keyHeads: 3, isTaped: true, hasBias: true, isCausal: true },
];

/** The module's parameters must be the queries, keys, values, the bias if any, and the output's gradient. */
export function attentionCalls(hlo: string): object[] {
  const text = hlo.replace(/%|\/\*.*?\*\//g, '');
  const lines = [...text.matchAll(/^\s*(?:ROOT )?([\w.-]+) = (\(.*?\)|\S+) ([\w-]+)\((.*?)\)(.*)$/gm)];
  const byName = new Map(lines.map(([, name, shape, op, operands, rest]) => [name, { shape, op, operands, rest }]));
  const originOf = (name: string): string => {
    const { op, operands = '', rest = '' } = byName.get(name) ?? {};
    if (op === undefined || op === 'parameter') return `${op} ${operands}`;
    if (op === 'constant') return `constant ${operands}`;
    return op === 'get-tuple-element' ? `forward result ${/index=(\d)/.exec(rest)?.[1]}` : originOf(operands);
  };
  return [...byName.values()]
    .filter(({ op }) => op === 'custom-call')
    .map(({ shape, operands = '', rest = '' }) => ({
      target: /custom_call_target="(.*?)"/.exec(rest)?.[1],
      operands: operands.split(', ').map(originOf),
      operandLayouts: /operand_layout_constraints=\{(.*?\})\}/.exec(rest)?.[1],
      results: shape,
      config: JSON.parse(rest.split('backend_config=')[1] ?? '', asProtobufReads),
    }));
}

/** Protobuf's JSON format reads a missing field as its default, and a quoted integer as a number. */
function asProtobufReads(this: unknown, key: string, given: unknown): unknown {
  const value = typeof given === 'string' && /^\d+$/.test(given) ? Number(given) : given;
  const hasPresence = Array.isArray(this) || /^(\d+|workspace_size)$/.test(key);
  const isDefault = !value || value === 'PRIMITIVE_TYPE_INVALID' || (Array.isArray(value) && value.length === 0);
  return isDefault && !hasPresence ? undefined : value;
}
