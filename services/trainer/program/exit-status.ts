// A trainer's exit statuses. `terminated` means that it left without being released by the coordinator.

export const exitStatus = { finished: 0, failed: 1, terminated: 143 } as const;
