// Converts a layer path to a Keras layer name, which cannot contain slashes.

export function kerasName(path: string): string {
  return backboneName(path).replaceAll('/', '_');
}

/** A layer's path without the `backbone/` scope, as a job's `cut` names it. */
export function backboneName(path: string): string {
  return path.replace(/^backbone\//, '');
}

/** Numbers the repetitions of a name as Keras does: dense, dense_1, dense_2. Updates `counts`. */
export function numberedName(counts: Map<string, number>, name: string): string {
  const count = counts.get(name) ?? 0;
  counts.set(name, count + 1);
  return count === 0 ? name : `${name}_${count}`;
}
