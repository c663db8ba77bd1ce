// Re-exports the check for a path that escapes its base folder. It is defined in setup, which also needs it.

export { escapesFolder } from '../../setup/leads-out.mjs';
