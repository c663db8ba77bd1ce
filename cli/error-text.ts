// Formats an error for the terminal: its code and message. Only internal errors include a stack trace, because users
// can fix all others without one.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';

/** Formats an error. `command` is the name under which this program was invoked. */
export function errorText(thrown: unknown, command = 'thaw'): string {
  const error = toThawError(thrown);
  const { code, message, cause } = error;
  const lines = [`error [${code}] ${withCommandName(message, command)}`];
  if (code === 'Internal') lines.push(...framesOf(cause instanceof Error ? cause : error));
  return `${lines.join('\n')}\n`;
}

/** Replaces `thaw` in suggested commands with the name that the user invoked, such as `./thaw`. */
export function withCommandName(message: string, command: string): string {
  return message.replaceAll('`thaw ', `\`${command} `);
}

/** The lines of an error's stack without its message. */
function framesOf({ stack = '' }: Error): string[] {
  return stack.split('\n').filter((line) => /^\s+at /.test(line));
}
