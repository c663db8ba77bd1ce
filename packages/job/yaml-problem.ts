// Rewrites the YAML library's grammar errors in terms of the likely typo, such as an extra space or a missing colon.

import type { Document, YAMLError } from 'yaml';

type Wrong = Pick<YAMLError, 'code' | 'message' | 'pos'>;

export interface YamlProblem {
  /** Where the problem is, in characters from the start of the text. */
  readonly offset: number;
  readonly message: string;
}

/** The first problem. Later errors are usually caused by it. */
export function yamlProblem({ errors, warnings }: Pick<Document, 'errors' | 'warnings'>): YamlProblem | null {
  const [first] = [...errors, ...warnings].sort((a, b) => a.pos[0] - b.pos[0]);
  return first ? { offset: first.pos[0], message: sentenceOf(first) } : null;
}

const noColon = 'found no ":" with a space after it; expected "key: value"';

function sentenceOf({ code, message }: Wrong): string {
  switch (code) {
    case 'BAD_INDENT': {
      const closing = /end with a ([\]}])$/.exec(message)?.[1];
      return closing
        ? `found no closing "${closing}"; expected it before this line`
        : 'found inconsistent indentation; the keys of an object must start in the same column';
    }
    case 'BLOCK_AS_IMPLICIT_KEY':
      return (
        'found a "key:" inside a value; write one "key: value" per line, indented like its siblings, ' +
        'and quote strings that contain a colon'
      );
    case 'MULTILINE_IMPLICIT_KEY':
      return noColon;
    // The last line of an object, or one before a line that has its own colon.
    case 'MISSING_CHAR':
      return message.startsWith('Implicit map keys') ? noColon : message;
    case 'TAB_AS_INDENT':
      return 'found a tab; expected spaces as indentation';
    case 'BAD_SCALAR_START':
      return `found a string that starts with "${message.slice(-1)}"; expected quotes around it`;
    default:
      return /call stack/.test(message) ? 'found values nested too deeply; expected a FineTuneJob' : message;
  }
}
