import { join } from 'node:path';
import { Embedded } from '../systems/embedded.ts';
import { ROOT } from '../systems/smalti.ts';
import type { Contender, Row } from './row.ts';
import { rateOf } from './throughput.ts';

/** The measured calls and their descriptions. The first is a SET, with which the others are compared. */
const CALLS = {
  'cell.set': 'a SET, through the typed API',
  'map.set': '',
  'map.set, 1,000 watchers': 'each receives every change',
  'transaction of ten': 'ten map.set calls in one transaction',
  'map.peek': 'from local memory, sequentially',
} as const;
export type CollectionCall = keyof typeof CALLS;

const BYTES = 128;
const IN_FLIGHT = 256;
const LINE = `${IN_FLIGHT} in flight`;
const PROGRAM = join(import.meta.dirname, '../systems/embedded-collections.ts');

function contender(name: CollectionCall): Contender {
  return {
    name,
    about: CALLS[name],
    needs: [],
    measure: async ({ warmMs, ms }) => {
      const embedded = await Embedded.start([process.execPath, PROGRAM, name], ROOT);
      try {
        const figures = await embedded.load({ inFlight: IN_FLIGHT, bytes: BYTES, warmMs, ms });
        const measured = rateOf(figures, false);
        // `peek` is synchronous, so its latency would only measure the time spent waiting for other calls.
        return new Map([[LINE, name === 'map.peek' ? { ...measured, latency: null } : measured]]);
      } finally {
        await embedded.close();
      }
    },
  };
}

export function collectionsRow(): Row {
  return {
    name: 'collections',
    title: `Collections in the leader's own process, values of ${BYTES} B, three processes`,
    unit: 'a second',
    each: 'call',
    lines: [LINE],
    contenders: (Object.keys(CALLS) as CollectionCall[]).map(contender),
  };
}
