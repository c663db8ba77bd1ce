// Names within an exported file: each name is unique, and a shared constant is stored once.

import type { Producer, Value } from './program.ts';

/** `reserved`: names of the file's inputs and outputs. Returns a function that makes a wanted name unique. */
export function uniqueNames(reserved: readonly string[]): (wanted: string) => string {
  const used = new Set(reserved);
  return (wanted) => {
    let free = wanted;
    for (let i = 1; used.has(free); i++) free = `${wanted}_${i}`;
    used.add(free);
    return free;
  };
}

/**
 * Returns a function that gives the name of a constant. `store` puts it into the file and returns its name; it is
 * called once for each combination of type, shape and `form`, which names a layout conversion.
 */
export function constantNames(): (value: Value, form: string, store: () => string) => string {
  const known = new Map<Producer | string, Map<string, string>>();
  return ({ name, producer, shape, type }, form, store) => {
    // Scalars and integer vectors are named after their values.
    const values = type === 'int64' || shape.length === 0 ? name : producer;
    const names = known.get(values) ?? new Map<string, string>();
    known.set(values, names);
    const key = `${type} ${shape} ${form}`;
    const found = names.get(key) ?? store();
    names.set(key, found);
    return found;
  };
}
