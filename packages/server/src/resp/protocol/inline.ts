const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };
const WHITESPACE = /[ \t\r\n\v\f\0]/;

/**
 * Splits an inline command at whitespace, as Redis does. Double quotes allow escapes such as `\n` and `\xHH`,
 * and single quotes only `\'`. Returns null if a quote is not closed, or is not followed by whitespace.
 */
export function splitInline(line: string): string[] | null {
  const words: string[] = [];
  let at = 0;
  for (;;) {
    while (at < line.length && WHITESPACE.test(line.charAt(at))) at++;
    if (at >= line.length) return words;
    let word = '';
    while (at < line.length && !WHITESPACE.test(line.charAt(at))) {
      const quote = line.charAt(at);
      if (quote !== '"' && quote !== "'") {
        word += quote;
        at++;
        continue;
      }
      const quoted = quote === '"' ? readDoubleQuoted(line, at + 1) : readSingleQuoted(line, at + 1);
      if (quoted === null) return null;
      word += quoted.text;
      at = quoted.end;
      if (at < line.length && !WHITESPACE.test(line.charAt(at))) return null;
    }
    words.push(word);
  }
}

interface QuotedWord {
  readonly text: string;
  /** The position after the closing quote. */
  readonly end: number;
}

function readDoubleQuoted(line: string, from: number): QuotedWord | null {
  let text = '';
  let at = from;
  while (at < line.length) {
    const char = line.charAt(at);
    if (char === '"') return { text, end: at + 1 };
    if (char !== '\\' || at + 1 >= line.length) {
      text += char;
      at++;
      continue;
    }
    const hex = line.slice(at + 2, at + 4);
    if (line.charAt(at + 1) === 'x' && /^[0-9a-fA-F]{2}$/.test(hex)) {
      text += String.fromCharCode(Number.parseInt(hex, 16));
      at += 4;
    } else {
      const escaped = line.charAt(at + 1);
      text += ESCAPES[escaped] ?? escaped;
      at += 2;
    }
  }
  return null;
}

function readSingleQuoted(line: string, from: number): QuotedWord | null {
  let text = '';
  let at = from;
  while (at < line.length) {
    const char = line.charAt(at);
    if (char === "'") return { text, end: at + 1 };
    if (char === '\\' && line.charAt(at + 1) === "'") {
      text += "'";
      at += 2;
    } else {
      text += char;
      at++;
    }
  }
  return null;
}
