/** `node embedded-collections.ts WHAT PLACE` runs one of three processes that share collections. */
import type { CollectionCall } from '../rows/collections.ts';
import { serveLoads } from './embedded-load.ts';
import { openMember } from './embedded-member.ts';

const KEYS = 10_000;
const WATCHERS = 1_000;
const STEPS = 10;
/** The number of `peek` calls per load operation. A single peek takes less time than measuring it does. */
const PEEKS = 100;

const what = process.argv[2] as CollectionCall;
const smalti = await openMember(process.argv[3] ?? '');
const users = smalti.map<string>('users');
let last = 0;

function next(): string {
  last = (last + 1) % KEYS;
  return String(last).padStart(8, '0');
}

const calls: Readonly<Record<CollectionCall, (value: string) => Promise<unknown>>> = {
  'cell.set': (value) => smalti.cell<string>(next()).set(value),
  'map.set': (value) => users.set(next(), value),
  'map.set, 1,000 watchers': (value) => users.set(next(), value),
  'transaction of ten': (value) =>
    smalti.transaction((tx) => {
      for (let i = 0; i < STEPS; i++) tx.on(users).set(next(), value);
    }),
  'map.peek': async () => {
    for (let i = 0; i < PEEKS; i++) users.peek(next());
    await new Promise((resolve) => setImmediate(resolve));
  },
};

async function watch(): Promise<void> {
  for await (const _ of users.watch());
}

const leads = smalti.group.status().role === 'leader';
if (leads && what === 'map.peek')
  await users.extend(Array.from({ length: KEYS }, () => [next(), 'x'.repeat(120)]));
if (leads && what === 'map.set, 1,000 watchers') for (let i = 0; i < WATCHERS; i++) void watch();
serveLoads(leads, (command) => calls[what]('x'.repeat(command.length)), what === 'map.peek' ? PEEKS : 1);
