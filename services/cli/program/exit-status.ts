// The CLI's nonzero exit statuses.

export const failed = 1;
export const misunderstood = 2;
export const stopped = 130;
