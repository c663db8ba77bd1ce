// Versions of the default settings. A resumed run keeps the version that it started with, and `spec.defaults` pins one.
// The CHANGELOG lists the differences.

export const latestDefaults = 2;

/** Whether unset fields get the values of version 1. */
export function hasFirstDefaults(job: { readonly defaults?: number | undefined }): boolean {
  return job.defaults === 1;
}
