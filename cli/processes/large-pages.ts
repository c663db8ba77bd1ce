// Memory allocator settings for locally started trainers.

import { trainerMemory } from '@thaw/common/system/glibc-memory.ts';

/** Adds the trainers' glibc malloc settings to an environment. Variables that the user has set take precedence. */
export function withLargePages(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { ...trainerMemory, ...env };
}
