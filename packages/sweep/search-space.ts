// A sweep's search space. Each parameter maps a number in [0, 1) to a value, so all searches work on the unit cube.

import type { Parameter, Settings, SweepSpec } from './schema.ts';

/** The parameter's value at a relative position in [0, 1). */
export function valueAt({ values, uniform, logUniform, integers }: Parameter, position: number): unknown {
  if (values) return values[Math.min(values.length - 1, Math.floor(position * values.length))];
  if (uniform) return rounded(uniform.min + position * (uniform.max - uniform.min));
  if (logUniform) return rounded(logUniform.min * (logUniform.max / logUniform.min) ** position);
  const { min, max } = integers ?? { min: 0, max: 0 };
  return Math.min(max, min + Math.floor(position * (max - min + 1)));
}

/** Rounds to four significant digits, which is enough for any hyperparameter and easy to type. */
function rounded(value: number): number {
  return Number(value.toPrecision(4));
}

/** Number of values that a parameter can have; infinite for a range of real numbers. */
export function countOf({ values, integers }: Parameter): number {
  if (values) return values.length;
  return integers ? integers.max - integers.min + 1 : Number.POSITIVE_INFINITY;
}

/** Number of combinations of all parameters. */
export function combinations(parameters: SweepSpec['parameters']): number {
  return Object.values(parameters).reduce((product, parameter) => product * countOf(parameter), 1);
}

/**
 * The grid combination with this index. In `order`, the last field varies fastest, so consecutive trials share the
 * first fields.
 */
export function gridSettings(parameters: SweepSpec['parameters'], order: readonly string[], index: number): Settings {
  let rest = index;
  const found = order.toReversed().map((field) => {
    const parameter = parameters[field] as Parameter;
    const count = countOf(parameter);
    const position = (rest % count) / count;
    rest = Math.floor(rest / count);
    return [field, valueAt(parameter, position + 0.5 / count)] as const;
  });
  return Object.fromEntries(found.toReversed());
}
