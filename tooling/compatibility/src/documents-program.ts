/**
 * This program runs a paged node or a client of a document store. It runs on release 0.5.0 and on today's
 * code, as a `LibraryProcess`. It is also the config module for `smalti restore`.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectSmalti, defineMachine, mapOf, openSmalti, type SmaltiOptions } from 'smalti';

const DOCUMENTS = 2_000;
const PAGE_DOCUMENTS = 200;
const WRITE_GAP_MS = 25;
const CALL = { timeoutMs: 60_000 };

/** The writes are numbered and scattered, so their count determines the whole state. */
const idOf = (write: number) => (write * 7919) % DOCUMENTS;
const textOf = (write: number) => `${write} `.repeat(250);

const machine = defineMachine({
  name: 'example.com/documents',
  state: { texts: mapOf<string>(), totals: mapOf<number>() },
  commands: {
    write({ texts, totals }, [from, to]: [number, number]) {
      for (let write = from; write < to; write++) texts.set(String(idOf(write)), textOf(write));
      totals.update('writes', (count = 0) => count + to - from);
    },
  },
  queries: {
    writes: ({ totals }) => totals.get('writes') ?? 0,
    page: ({ texts }, from: number) =>
      Array.from({ length: PAGE_DOCUMENTS }, (_, i) => texts.get(String(from + i))),
  },
});

export default { machine };

type Options = Partial<Omit<SmaltiOptions, 'machine'>>;

const logLines: string[] = [];
const log = (...parts: unknown[]) => void logLines.push(JSON.stringify(parts));
const open = (options: Options) =>
  openSmalti({
    ...options,
    machine,
    paging: { overlayBytes: 128 * 1024 },
    logger: { info: log, warn: log, error: log },
  });

let member: Awaited<ReturnType<typeof open>>;
let writer = Promise.resolve();
let isWriting = true;
let acknowledged = 0;

const api = {
  async open(options: Options) {
    member = await open(options);
  },
  close: () => member.close(),
  log: () => logLines.join('\n'),
  members: () => member.group.status().members.length,
  async lead() {
    await member.group.members.transfer(member.group.status().id);
    return member.group.status().role === 'leader';
  },
  newestCheckpoint: () => member.group.checkpoints.list().findLast(({ agreed }) => agreed),
  checkpoint: () => member.group.checkpoints.take(),
  /** Compares every document with what the counted writes give, and returns their count. */
  async verify() {
    const writes = await member.queries.writes(undefined, CALL);
    const texts: unknown[] = [];
    while (texts.length < DOCUMENTS) texts.push(...(await member.queries.page(texts.length, CALL)));
    for (let write = writes - DOCUMENTS; write < writes; write++)
      assert.equal(texts[idOf(write)], textOf(write));
    return writes;
  },

  /**
   * Writes all documents, and then goes on in the background. A failed call ends the process, and so fails
   * the test.
   */
  async startWriting(addresses: string[], password: string) {
    const client = await connectSmalti(addresses, { machine, password });
    const write = async (count: number) => {
      await client.commands.write([acknowledged, acknowledged + count], CALL);
      acknowledged += count;
    };
    await write(DOCUMENTS);
    writer = (async () => {
      while (isWriting) await Promise.all([write(1), sleep(WRITE_GAP_MS)]);
    })();
  },
  acknowledged: () => acknowledged,
  async stopWriting() {
    isWriting = false;
    await writer;
    return acknowledged;
  },
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: never[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], undefined, args) });
  } catch (error) {
    process.send?.({ id, error: error instanceof Error ? error.stack : String(error) });
  }
});
process.on('disconnect', () => process.exit());
