// Compares two trees of settings.

export interface Difference {
  /** The keys that lead to the values, joined by dots. */
  readonly path: string;
  readonly before: unknown;
  readonly now: unknown;
}

export function differences(before: unknown, now: unknown, path = ''): Difference[] {
  if (!isObject(before) || !isObject(now))
    return JSON.stringify(before) === JSON.stringify(now) ? [] : [{ path, before, now }];
  return [...new Set([...Object.keys(before), ...Object.keys(now)])].flatMap((key) =>
    differences(before[key], now[key], path === '' ? key : `${path}.${key}`),
  );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return value !== null && typeof value === 'object';
}
