// Redacts secrets from text: credentials in URLs and signed queries, values of fields and variables with secret-like
// names, authorization headers, private keys and known secret values. Errs toward removing too much, and never shows
// part of a secret.

const removed = '[removed]';

/** Suffixes of names that hold a secret: `runToken`, `AWS_SECRET_ACCESS_KEY`, `db-password`. */
const secretNames =
  'token|secret|password|passwd|passphrase|credentials?|authorization|cookie|api[_-]?key|access[_-]?key(?:[_-]?id)?|private[_-]?key';
const queryNames = `${secretNames}|sig|signature|x-amz-(?:signature|credential|security-token)|key`;

/** Builds a pattern, replacing NAMES with the secret names. */
function pattern(source: string): RegExp {
  return new RegExp(source.replace('NAMES', secretNames), 'gis');
}

const rules: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN ([A-Z ]*PRIVATE KEY)-----[\s\S]*?-----END \1-----/g, removed],
  [/\b([a-z][a-z0-9+.-]*:\/\/)[^\s/@"'<>]+@/gi, `$1${removed}@`],
  [new RegExp(String.raw`([?&](?:${queryNames})=)[^&\s"'#]+`, 'gi'), `$1${removed}`],
  [/\b(Bearer|Basic)\s+[\w.~+/=-]{6,}/g, `$1 ${removed}`],
  [/\b(AWS4-HMAC-SHA256)\s+[^"'\r\n]+/g, `$1 ${removed}`],
  // These find "name": "value" in JSON, then the same inside of a string of JSON, where each quote has a backslash.
  [pattern(String.raw`(["'][\w.-]*(?:NAMES)["']\s*:\s*)"(?:\\.|[^"\\])*"`), `$1"${removed}"`],
  [pattern(String.raw`(\\"[\w.-]*(?:NAMES)\\"\s*:\s*)\\"(?:\\\\\\?.|[^"\\])*\\"`), `$1\\"${removed}\\"`],
  // This finds name=value and name: value, as in an environment, a header or YAML.
  [
    pattern(String.raw`(\b[\w.-]*(?:NAMES)\s*[:=]\s*)(?!\[removed\])(?:"[^"\n]*"|'[^'\n]*'|[^\s,;}"'\\]+)`),
    `$1${removed}`,
  ],
];

/** Minimum length of a known value to redact. Shorter values would match harmless words. */
const knownCharactersMin = 8;

export type Redact = (text: string) => string;

/** Creates a redaction function. `known` values are redacted wherever they occur. */
export function withoutSecrets(known: readonly string[]): Redact {
  const values = known.filter((value) => value.length >= knownCharactersMin).sort((a, b) => b.length - a.length);
  return (text) => {
    const withoutKnown = values.reduce((rest, value) => rest.replaceAll(value, removed), text);
    return rules.reduce((rest, [pattern, replacement]) => rest.replace(pattern, replacement), withoutKnown);
  };
}

/** Values of an environment's variables that are named like a secret. */
export function secretValues(env: NodeJS.ProcessEnv): string[] {
  const isSecret = new RegExp(`(?:${secretNames})$`, 'i');
  return Object.entries(env).flatMap(([name, value]) => (value && isSecret.test(name) ? [value] : []));
}
