// The CLI's nonzero exit statuses.

export const failed = 1;
export const usageError = 2;
export const stopped = 130;
