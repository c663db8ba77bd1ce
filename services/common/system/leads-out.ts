// Re-exports the check for a path that escapes its base folder. It is defined in setup, which also needs it.

export { leadsOut } from '../../setup/leads-out.mjs';
