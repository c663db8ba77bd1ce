// Versions of the default settings. A resumed run keeps the version that it started with, and `spec.defaults` pins one.
// rules/ has the differences.

export const latestDefaults = 7;
