// Converts a layer path to a Keras layer name, which cannot contain slashes.

export function kerasName(path: string): string {
  return path.replace(/^backbone\//, '').replaceAll('/', '_');
}
