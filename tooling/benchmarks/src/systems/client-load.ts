/** Sends SETs over one connection, through `connectSmalti` or ioredis. Arguments: the name of the library, and the port of the leader. */
import { Redis } from 'ioredis';
import { connectSmalti, textCodec } from 'smalti/client';
import { serveLoads } from './embedded-load.ts';

const KEYS = 10_000;
const KEY_BYTES = 16;

const [library, port] = process.argv.slice(2);

async function open(): Promise<(key: string, value: string) => Promise<unknown>> {
  if (library === 'ioredis') {
    const redis = new Redis(Number(port), '127.0.0.1');
    return (key, value) => redis.set(key, value);
  }
  const smalti = await connectSmalti(`127.0.0.1:${port}`);
  return (key, value) => smalti.cell(key, { codec: textCodec }).set(value);
}

const set = await open();
const keys = Array.from({ length: KEYS }, (_, i) => String(i).padStart(KEY_BYTES, 'k'));
let next = 0;
serveLoads(true, ({ length }) => set(keys[next++ % KEYS] as string, 'v'.repeat(length - KEY_BYTES)));
