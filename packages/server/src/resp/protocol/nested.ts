import { entryIn, Tag } from '@smalti/keyspace';
import { bulk, failure, nil, nullArray, type Protocol, sharingArray } from './reply.ts';
import { type Item, NO_HEAD, type Shape } from './shapes.ts';

/** The shape of a nested result, whose items are the nodes of the reply in preorder. */
export const NESTED: Shape = { head: NO_HEAD, item: encodeToken };

/** The shape that replies with the single element of a nested array, and omits the enclosing array. */
export const ONLY_ELEMENT: Shape = {
  head: NO_HEAD,
  item: (token, protocol, index) => (index === 0 ? '' : encodeToken(token, protocol)),
};

function encodeToken(token: Item, protocol: Protocol): string {
  if (typeof token !== 'string') return nil(protocol);
  const rest = token.slice(1);
  switch (token[0]) {
    case Tag.array:
      return `*${rest}\r\n`;
    case Tag.map:
      return protocol === 3 ? `%${rest}\r\n` : `*${2 * Number(rest)}\r\n`;
    case Tag.byKey:
      return `${protocol === 3 ? '%' : '*'}${rest}\r\n`;
    case Tag.key:
      return (protocol === 3 ? '' : '*2\r\n') + bulk(rest);
    case Tag.integer:
      return `:${rest}\r\n`;
    case Tag.entry: {
      const { id, fields } = entryIn(token);
      return `*2\r\n${bulk(id)}${fields.length === 0 ? nullArray(protocol) : sharingArray(fields.map(bulk))}`;
    }
    case Tag.noArray:
      return nullArray(protocol);
    case Tag.error:
      return failure(rest);
    default:
      return bulk(rest);
  }
}
