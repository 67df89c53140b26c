import { bulk } from './reply.ts';

/**
 * Visits the values of a well-formed reply in order. An aggregate is visited before its items, with its count as the text. The text of a
 * null is null.
 */
export function respTokens(reply: string, visit: (type: string, text: string | null) => void): void {
  for (let at = 0; at < reply.length; ) {
    const type = reply.charAt(at);
    const end = reply.indexOf('\r\n', at);
    const line = reply.slice(at + 1, end);
    at = end + 2;
    if (type === '_' || (line === '-1' && (type === '$' || type === '*'))) visit(type, null);
    else if (type !== '$' && type !== '=') visit(type, line);
    else {
      visit(type, reply.slice(at, at + Number(line)));
      at += Number(line) + 2;
    }
  }
}

/** Converts a RESP3 reply to RESP2, as Redis does for the result of a script. */
export function toResp2(reply: string): string {
  let converted = '';
  respTokens(reply, (type, text) => {
    if (text === null) converted += '$-1\r\n';
    else if (type === '$' || type === ',' || type === '(') converted += bulk(text);
    else if (type === '=') converted += bulk(text.slice(4));
    else if (type === '#') converted += text === 't' ? ':1\r\n' : ':0\r\n';
    else if (type === '%') converted += `*${2 * Number(text)}\r\n`;
    else converted += `${type === '~' ? '*' : type}${text}\r\n`;
  });
  return converted;
}
