// The statuses with which the command line ends when a command has not done its work.

export const failed = 1;
export const misunderstood = 2;
export const stopped = 130;
