// The statuses with which a trainer ends. `asked` is that of one which left without being let go.

export const exitStatus = { finished: 0, failed: 1, asked: 143 } as const;
