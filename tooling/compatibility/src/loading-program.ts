/**
 * A service with a large state, whose load can be held back, for the last release and today's code. Its
 * parent process calls the functions of `api` over IPC.
 */
import { randomBytes } from 'node:crypto';
import { defineService, mapOf, openSmalti, type SmaltiOptions } from 'smalti';
import { openChunks } from 'smalti/toolkit';

/** A start reads this many chunks for the checkpoint's metadata. */
const METADATA_READS = 2;

const files = defineService({
  name: 'example.com/files',
  state: { files: mapOf<Uint8Array>() },
  commands: {
    put: ({ files }, { key, bytes }: { key: string; bytes: number }) =>
      void files.set(key, randomBytes(bytes)),
  },
  queries: { count: ({ files }) => files.size },
});

const open = (options: Omit<SmaltiOptions, 'machine'>) => openSmalti({ ...options, machine: files });
let resume = (): void => {};
const resumed = new Promise<void>((resolve) => {
  resume = resolve;
});
const controller = new AbortController();
let member: Awaited<ReturnType<typeof open>>;

async function openHeldStore(context: Parameters<typeof openChunks>[0]) {
  const store = await openChunks(context);
  const get = store.get.bind(store);
  let reads = 0;
  store.get = (name, done) => {
    if (++reads <= METADATA_READS) get(name, done);
    else void resumed.then(() => get(name, done));
  };
  return store;
}

const api = {
  /** @param isHeld makes the load of the state wait for `resume`. */
  async open(options: Omit<SmaltiOptions, 'machine'>, isHeld: boolean): Promise<void> {
    const plugins = { checkpointStore: isHeld ? openHeldStore : openChunks };
    member = await open({ ...options, plugins, signal: controller.signal });
  },
  resume: () => resume(),
  abort: () => controller.abort(),
  put: (key: string, bytes: number) => member.commands.put({ key, bytes }),
  count: () => member.queries.count(),
  checkpoint: async () => void (await member.group.checkpoints.take()),
  transfer: async (id: string) => void (await member.group.members.transfer(id)),
  status: () => member.group.status(),
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: unknown[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], null, args) });
  } catch (error) {
    process.send?.({ id, error: (error as Error).stack });
  }
});
process.on('disconnect', () => process.exit());
