// Memory allocator settings for locally started trainers.

import { trainerMemory } from '@thaw/common/system/glibc-memory.ts';

/** The environment with glibc's settings for trainers, unless the user has set them. */
export function withLargePages(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { ...trainerMemory, ...env };
}
