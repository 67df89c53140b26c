import { isDeepStrictEqual } from 'node:util';
import { builtInValues } from '@smalti/config/built-in-values';
import { expect, it } from 'vitest';
import { inputCodec, orderedInputCodec, orderedValueCodec, valueCodec } from '../src/values/value-codec.ts';

it.each(Object.entries({ valueCodec, inputCodec, orderedValueCodec, orderedInputCodec }))(
  '%s accepts only the built-in classes that come back',
  (_, codec) => {
    const accepted: Record<string, boolean> = {};
    for (const [name, value] of builtInValues()) {
      try {
        accepted[name] = isDeepStrictEqual(codec.decode(codec.encode({ value })), { value });
      } catch (error) {
        expect(String(error), name).toContain('cannot encode a value of type');
      }
    }
    // A `Buffer` comes back as the `Uint8Array` that it is.
    expect(accepted).toEqual({ Array: true, Buffer: false, Date: true, Object: true, Uint8Array: true });
  },
);
