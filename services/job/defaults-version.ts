// Versions of the default settings. A resumed run keeps the version that it started with, and `spec.defaults` pins one.
// docs/upgrading.md lists the differences.

export const latestDefaults = 6;

/** Whether unset fields get the values of version 1. */
export function hasFirstDefaults(job: { readonly defaults?: number | undefined }): boolean {
  return job.defaults === 1;
}

/** Whether unset fields get the values of version 3 or later. */
export function hasThirdDefaults({ defaults = latestDefaults }: { readonly defaults?: number | undefined }): boolean {
  return defaults >= 3;
}

/** Whether unset fields get the values of version 4 or later. */
export function hasFourthDefaults({ defaults = latestDefaults }: { readonly defaults?: number | undefined }): boolean {
  return defaults >= 4;
}

/** Whether unset fields get the values of version 5 or later. */
export function hasFifthDefaults({ defaults = latestDefaults }: { readonly defaults?: number | undefined }): boolean {
  return defaults >= 5;
}

/** Whether unset fields get the values of version 6 or later. */
export function hasSixthDefaults({ defaults = latestDefaults }: { readonly defaults?: number | undefined }): boolean {
  return defaults >= 6;
}
