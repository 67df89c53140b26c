import { crc32 } from 'node:zlib';
import { defineMachine, mapOf } from '@smalti/machine';

/** A state machine of large values. */
export const blobs = defineMachine({
  name: 'example.com/blobs',
  state: { values: mapOf<Uint8Array>() },
  commands: {
    put({ values }, rows: [string, Uint8Array][]) {
      for (const [key, value] of rows) values.set(key, value);
    },
    clear: { run: ({ values }) => values.clear(), grows: false },
  },
  queries: {
    size: ({ values }) => values.size,
    /** Returns the CRC-32 of the values whose keys have this prefix. */
    checksum({ values }, prefix: string) {
      let crc = 0;
      for (const value of values.values({ prefix })) crc = crc32(value, crc);
      return crc;
    },
  },
});
