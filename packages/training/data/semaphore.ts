// A weighted first-in, first-out semaphore. Samples that were requested first are therefore decoded first.

/** Runs `work` once `weight` is available. Work that exceeds the whole capacity runs alone. */
export type Semaphore = <T>(weight: number, work: () => Promise<T>) => Promise<T>;

export function semaphore(capacity: number): Semaphore {
  const waiting: { readonly weight: number; readonly admit: () => void }[] = [];
  let used = 0;
  const fits = (weight: number): boolean => used === 0 || used + weight <= capacity;
  return async (weight, work) => {
    if (waiting.length === 0 && fits(weight)) used += weight;
    else await new Promise<void>((admit) => waiting.push({ weight, admit }));
    try {
      return await work();
    } finally {
      used -= weight;
      for (let next = waiting[0]; next && fits(next.weight); next = waiting[0]) {
        waiting.shift();
        used += next.weight;
        next.admit();
      }
    }
  };
}
