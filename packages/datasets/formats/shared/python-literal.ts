// Parses Python's repr() of lists, tuples, sets, dicts and NumPy arrays. Nothing is evaluated.

const depthMax = 32;
/** Commas count as whitespace, because NumPy omits them. */
const token =
  /[\s,]*(?:[ub]?('[^'\\]*(?:\\.[^'\\]*)*'|"[^"\\]*(?:\\.[^"\\]*)*")|dtype=[\w'<|]+|([\w.]*\(|[[\]{}):]|[\w.+-]+))/sy;
const constants = new Map(Object.entries({ True: true, False: false, None: null, nan: null }));
const closers: Readonly<Record<string, string>> = { '[': ']', '{': '}', '(': ')' };

interface Container {
  readonly opener: string;
  readonly items: unknown[];
  colons: number;
}

/** Returns the list or object; undefined if the text is anything else. */
export function parsePythonLiteral(literal: string): object | undefined {
  const text = literal.trimEnd();
  const outer: Container[] = [];
  let current: Container = { opener: '', items: [], colons: 0 };
  for (token.lastIndex = 0; token.lastIndex < text.length; ) {
    const [match, quoted, symbol] = token.exec(text) ?? [];
    if (match === undefined || outer.length > depthMax) return undefined;
    if (quoted !== undefined) current.items.push(unescaped(quoted.slice(1, -1)));
    else if (symbol === undefined) continue;
    else if (symbol === ':') current.colons += 1;
    else if (closers[symbol.slice(-1)]) {
      outer.push(current);
      current = { opener: symbol, items: [], colons: 0 };
    } else {
      const isEnd = symbol === closers[current.opener.slice(-1)];
      const value = isEnd ? contentOf(current) : scalarOf(symbol);
      if (value === undefined) return undefined;
      if (isEnd) current = outer.pop() as Container;
      current.items.push(value);
    }
  }
  const [value] = current.items;
  const isComplete = outer.length === 0 && current.items.length === 1 && current.colons === 0;
  return isComplete && typeof value === 'object' ? (value ?? undefined) : undefined;
}

function contentOf({ opener, items, colons }: Container): unknown {
  // A call wraps its value: array([1, 2]), np.int64(3).
  if (opener.length > 1) return items.length === 1 ? items[0] : undefined;
  if (colons === 0) return opener === '{' && items.length === 0 ? {} : items;
  if (opener !== '{' || items.length !== 2 * colons) return undefined;
  return Object.fromEntries(Array.from({ length: colons }, (_, i) => items.slice(2 * i, 2 * i + 2)));
}

function scalarOf(symbol: string): unknown {
  return Number.isFinite(Number(symbol)) ? Number(symbol) : constants.get(symbol);
}

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

function unescaped(text: string): string {
  return text.replace(/\\(x[\da-f]{2}|u[\da-f]{4}|U00(?:0[\da-f]|10)[\da-f]{4}|.)/gs, (_, code: string) =>
    code.length > 1 ? String.fromCodePoint(Number.parseInt(code.slice(1), 16)) : (escapes[code] ?? code),
  );
}
