// Defers a computation until its result is first needed.

export function once<Made>(make: () => Made): () => Made {
  let value: Made | undefined;
  return () => {
    value ??= make();
    return value;
  };
}
