// Merges the user's pod fields into the operator's, like a strategic merge patch: maps are merged, lists of named items
// are merged by name, other lists are replaced, and null removes a field.

import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';

export function overlaid(base: unknown, over: unknown): unknown {
  if (isFields(base) && isFields(over)) {
    const merged: Record<string, unknown> = { ...base };
    for (const [key, value] of Object.entries(over)) {
      if (value === null) delete merged[key];
      else merged[key] = key in base ? overlaid(base[key], value) : value;
    }
    return merged;
  }
  if (isNamedList(base) && isNamedList(over)) {
    const names = new Set(base.map(({ name }) => name));
    const changed = base.map((one) => {
      const other = over.find(({ name }) => name === one.name);
      return other ? (overlaid(one, other) as Named) : one;
    });
    return [...changed, ...over.filter(({ name }) => !names.has(name))];
  }
  return over;
}

type Named = Fields & { readonly name: string };

function isNamedList(value: unknown): value is readonly Named[] {
  return Array.isArray(value) && value.every((one) => isFields(one) && typeof one.name === 'string');
}
