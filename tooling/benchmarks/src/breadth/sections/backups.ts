/**
 * The commands for backups and dumps, on a state of about 35 MB. Each figure includes the command's start.
 */
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BareStore } from '../bare-store.ts';
import { BATCH_SIZE, fillInBatches, LARGE_SIZE, usersFrom } from '../data.ts';
import { runSmalti } from '../run-node.ts';
import { defineSection, type Environment, type Operation } from '../section.ts';
import { LONG_CALL, serviceModuleOf } from '../servers.ts';
import { connectUsers } from './service-client.ts';

type Server = 'keyspace' | 'service';

/** The state has this many large collections' worth of rows. */
const SIZE_FACTOR = 3;
/** The JSON of a user and its key has about this many bytes. */
const ROW_BYTES = 115;
const MEGABYTES = (SIZE_FACTOR * LARGE_SIZE * ROW_BYTES) / 1e6;
/** A restore only records the address. */
const TARGET = '--data NEW --key-file KEY --id n1 --listen ADDRESS';

async function storeRows(environment: Environment, server: Server): Promise<void> {
  const { library, servers, size } = environment;
  if (server === 'service') {
    await using client = await connectUsers(environment);
    await fillInBatches(SIZE_FACTOR * size, (first) =>
      client.commands.fill(['plain', first, BATCH_SIZE], LONG_CALL),
    );
  } else {
    await using client = await library.connectSmalti(`ws://127.0.0.1:${servers.keyspace.httpPort}`);
    await fillInBatches(SIZE_FACTOR * size, (first) =>
      client.map('plain').extend(usersFrom(first), LONG_CALL),
    );
  }
}

const FLOOR = {
  name: 'hash and write',
  start({ directory, size }: Environment) {
    const [bare, bytes] = [new BareStore(directory), Buffer.alloc(SIZE_FACTOR * size * ROW_BYTES, 'x')];
    return () => [hash('sha256', bytes), bare.writeAndSync(bytes)];
  },
};

/**
 * @param lines the names and arguments of the commands. A word in capitals stands for a path or an address.
 */
function commandsOf(
  server: Server,
  lines: readonly (readonly [name: string, words: string])[],
): Operation<Environment>[] {
  function run({ root, directory, servers }: Environment, words: string, target = ''): Promise<unknown> {
    const places: Record<string, string> = {
      ADDRESS: `127.0.0.1:${servers[server].httpPort}`,
      NEW: join(directory, target),
    };
    const resolve = (word: string) =>
      places[word] ?? (/^[A-Z]/.test(word) ? join(directory, `${server}-${word.toLowerCase()}`) : word);
    return runSmalti(root, ...words.split(' ').map(resolve));
  }
  async function data(environment: Environment): Promise<void> {
    await storeRows(environment, server);
    writeFileSync(join(environment.directory, `${server}-key`), 'k'.repeat(32), { mode: 0o600 });
    await run(environment, 'backup BACKUP --http ADDRESS');
    if (server === 'keyspace') return;
    writeFileSync(join(environment.directory, 'service-config.mjs'), serviceModuleOf(environment.root));
    await run(environment, 'dump DUMP --from BACKUP');
  }
  return lines.map(([name, words], line) => ({
    name: `${name} of a ${server}`,
    called: 'rarely',
    per: ['MB', MEGABYTES],
    meters: ['children', server],
    isCold: true,
    data,
    start: (environment) => (count) => run(environment, words, `${server}-${line}-${count}`),
    floor: FLOOR,
  }));
}

export const BACKUP_SECTION = defineSection<Environment>({
  name: 'backups',
  servers: ['keyspace', 'service'],
  meters: ['children'],
  open: (environment) => environment,
  operations: [
    ...commandsOf('keyspace', [
      ['backup', 'backup NEW --http ADDRESS'],
      ['verify a backup', 'verify BACKUP'],
      ['restore a backup', `restore BACKUP ${TARGET}`],
    ]),
    ...commandsOf('service', [
      ['backup', 'backup NEW --http ADDRESS'],
      ['verify a backup', 'verify BACKUP'],
      ['restore a backup', `restore BACKUP ${TARGET} --config CONFIG.MJS`],
      ['dump', 'dump NEW --from BACKUP'],
      ['verify a dump', 'verify DUMP'],
      ['restore a dump', `restore DUMP ${TARGET} --config CONFIG.MJS`],
    ]),
  ],
});
