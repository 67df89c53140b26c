/** A service on a member, beside a bare store or `node:sqlite` in memory. */
import { join } from 'node:path';
import { DatabaseSync, type SQLInputValue, type SQLOutputValue } from 'node:sqlite';
import { deserialize, serialize } from 'node:v8';
import { BareStore } from '../bare-store.ts';
import { Countdown } from '../countdown.ts';
import {
  BATCH_SIZE,
  fillInBatches,
  keyOf,
  LARGE_SIZE,
  MEDIUM,
  range,
  SAMPLES,
  type Sample,
  scatter,
  type User,
  userOf,
  usersFrom,
} from '../data.ts';
import { atOnce, defineSection, type Environment, type Floor, type Operation } from '../section.ts';
import { LONG_CALL, MEMBER_SETTINGS } from '../servers.ts';
import { defineUsers, TASKS_PER_CALL } from '../user-service.ts';

async function open({ library, directory, size }: Environment) {
  const actions = new Countdown();
  const machine = defineUsers(library, actions.count);
  const member = await library.openSmalti({ ...MEMBER_SETTINGS, machine, data: join(directory, 'member') });
  const database = new DatabaseSync(':memory:');
  database.exec(`create table users (key text primary key, city text, age int, email text unique, value text) without rowid;
    create index byCity on users (city, age)`);
  const upsert = database.prepare(
    'insert into users values (?, ?, ?, ?, ?) on conflict (key) do update set age = excluded.age, value = excluded.value',
  );
  const saveInSql = (user: User) =>
    upsert.run(keyOf(user.id), user.city, user.age, user.email, JSON.stringify(user));
  const { commands, queries, live } = member;
  return { commands, queries, live, actions, database, saveInSql, size, bare: new BareStore(directory) };
}
type Context = Awaited<ReturnType<typeof open>>;

const FILE = { file: Uint8Array.from({ length: 1e6 }, (_, at) => at * 31) };
const RUSSIAN: Sample = {
  ...MEDIUM,
  label: '10 KB of Russian',
  called: 'sometimes',
  value: 'Съешь же ещё этих мягких булок. '.repeat(180),
};

const cityOf = (run: number): string => userOf(run).city;
const parseRow = ({ key, value }: Record<string, SQLOutputValue>) => [key, JSON.parse(String(value))];

function storeUsers(map: 'plain' | 'indexed'): (context: Context) => Promise<void> {
  return ({ commands, saveInSql, size }) =>
    fillInBatches(size, (first) => {
      for (const [, user] of usersFrom(first)) saveInSql(user);
      return commands.fill([map, first, BATCH_SIZE], LONG_CALL);
    });
}
const [plain, indexed] = [storeUsers('plain'), storeUsers('indexed')];

/** Runs a query, and parses the `value` of its rows. */
function sql(
  source: string,
  parametersOf: (run: number, size: number) => SQLInputValue[] = () => [],
): Floor<Context> {
  return {
    name: 'node:sqlite',
    start({ database, size }) {
      const statement = database.prepare(source);
      return (run) => statement.all(...parametersOf(run, size)).map(parseRow);
    },
  };
}

/** Sums a number over one column of all rows. */
function sqlScan(column: string, numberOf: (value: unknown) => number): Floor<Context> {
  return {
    name: 'node:sqlite',
    start({ database }) {
      const statement = database.prepare(`select ${column} from users`);
      return () => {
        let sum = 0;
        for (const row of statement.iterate()) sum += numberOf(row[column]);
        return sum;
      };
    },
  };
}

function bareFloor(step: (bare: BareStore, run: number) => unknown): Floor<Context> {
  return {
    name: 'bare store',
    start:
      ({ bare }) =>
      (run) =>
        step(bare, run),
  };
}

function valueOperations(
  { label, value, called, width }: Sample,
  floors?: [Floor<Context>, Floor<Context>],
): Operation<Context>[] {
  const put = ({ commands }: Context) => commands.put([label, value], LONG_CALL);
  const [write, read] = floors ?? [
    bareFloor((bare) => bare.set(label, value, width)),
    bareFloor((bare) => bare.get(label)),
  ];
  return [
    {
      ...atOnce(`command that stores ${label}`, width),
      called,
      start: (context) => () => put(context),
      floor: write,
    },
    {
      ...atOnce(`query that returns ${label}`, width),
      called,
      data: (context) => Promise.all([put(context), floors ?? context.bare.set(label, value, 1)]),
      start:
        ({ queries }) =>
        () =>
          queries.get(label, LONG_CALL),
      floor: read,
    },
  ];
}

/** Returns a stored user with another age, which moves it in one index. */
function agedUser(run: number, size: number): User {
  return { ...userOf(scatter(run, size)), age: 18 + (run % 61) };
}

/** A task is written once when it is scheduled, and once when it ends. */
const TASK = {
  called: 'often',
  per: ['task', TASKS_PER_CALL],
  floor: bareFloor((bare, run) =>
    range(2 * TASKS_PER_CALL, (at) => bare.set(keyOf(at), ['count', run], TASKS_PER_CALL)),
  ),
} as const;

export const SERVICE_SECTION = defineSection<Context>({
  name: 'service',
  servers: [],
  meters: ['self'],
  open,
  operations: [
    ...[...SAMPLES, RUSSIAN].flatMap((sample) => valueOperations(sample)),
    ...valueOperations({ label: '1 MB of bytes', value: FILE, called: 'rarely', width: 1 }, [
      {
        name: 'v8.serialize + sync',
        start:
          ({ bare }) =>
          () =>
            bare.writeAndSync(serialize(FILE)),
      },
      {
        name: 'v8.deserialize',
        start() {
          const stored = serialize(FILE);
          return () => deserialize(Buffer.from(stored));
        },
      },
    ]),
    {
      ...atOnce('command that changes a field of 10 KB', MEDIUM.width),
      called: 'often',
      data: ({ commands, bare }) =>
        Promise.all([commands.put(['cart', MEDIUM.value]), bare.set('cart', MEDIUM.value, 1)]),
      start:
        ({ commands }) =>
        (run) =>
          commands.touch(['cart', run]),
      floor: bareFloor((bare, seen) =>
        bare.set('cart', { ...(bare.get('cart') as object), seen }, MEDIUM.width),
      ),
    },
    {
      name: 'scan of 100,000 values',
      called: 'sometimes',
      per: ['row', LARGE_SIZE],
      data: plain,
      start:
        ({ queries }) =>
        () =>
          queries.sumAges(undefined, LONG_CALL),
      floor: sqlScan('value', (value) => JSON.parse(String(value)).age),
    },
    {
      name: 'scan of 100,000 keys',
      called: 'rarely',
      per: ['row', LARGE_SIZE],
      data: plain,
      start:
        ({ queries }) =>
        () =>
          queries.countKeys(undefined, LONG_CALL),
      floor: sqlScan('key', (key) => String(key).length),
    },
    {
      name: 'query that returns 1,000 rows',
      called: 'often',
      per: ['row', BATCH_SIZE],
      data: plain,
      start:
        ({ queries }) =>
        () =>
          queries.rows(BATCH_SIZE, LONG_CALL),
      floor: sql('select key, value from users limit ?', () => [BATCH_SIZE]),
    },
    {
      name: 'command that writes 1,000 rows',
      called: 'sometimes',
      per: ['row', BATCH_SIZE],
      data: plain,
      start:
        ({ commands, size }) =>
        (run) =>
          commands.fill(['plain', (run * BATCH_SIZE) % size, BATCH_SIZE], LONG_CALL),
      floor: bareFloor((bare) => usersFrom(0).map(([key, user]) => bare.set(key, user, BATCH_SIZE))),
    },
    {
      ...atOnce('write with 2 indexes', 64),
      called: 'constantly',
      data: indexed,
      start:
        ({ commands, size }) =>
        (run) =>
          commands.save(agedUser(run, size)),
      floor: {
        name: 'node:sqlite',
        start:
          ({ saveInSql, size }) =>
          (run) =>
            saveInSql(agedUser(run, size)),
      },
    },
    {
      ...atOnce('index page of 50', 16),
      called: 'constantly',
      data: indexed,
      start:
        ({ queries }) =>
        (run) =>
          queries.page(cityOf(run)),
      floor: sql('select key, value from users where city = ? order by age, key limit 50', (run) => [
        cityOf(run),
      ]),
    },
    {
      ...atOnce('index page of 50 after a cursor', 16),
      called: 'often',
      data: indexed,
      start({ queries }) {
        const cursors = new Map<string, string | null>();
        return async (run) => {
          const city = cityOf(run);
          cursors.set(city, (await queries.pageAfter([city, cursors.get(city) ?? null])).next);
        };
      },
      floor: sql(
        'select key, value from users where city = ? and age > ? order by age, key limit 50',
        (run) => [cityOf(run), 20 + (run % 30)],
      ),
    },
    {
      ...atOnce('index count of 1,000', 64),
      called: 'often',
      data: indexed,
      start:
        ({ queries }) =>
        (run) =>
          queries.population(cityOf(run)),
      floor: sql('select count(*) as value from users where city = ?', (run) => [cityOf(run)]),
    },
    {
      ...atOnce('unique lookup', 64),
      called: 'constantly',
      data: indexed,
      start:
        ({ queries, size }) =>
        (run) =>
          queries.owner(userOf(scatter(run, size)).email),
      floor: sql('select key, value from users where email = ?', (run, size) => [
        userOf(scatter(run, size)).email,
      ]),
    },
    {
      ...TASK,
      name: 'scheduled command',
      start({ commands, live }, cleanUp) {
        const counts = cleanUp.adopt(live.counted('fired'), async (each) => void (await each.return?.()));
        return async (run) => {
          await commands.plan(['count', run]);
          while (Number((await counts.next()).value) < (run + 1) * TASKS_PER_CALL);
        };
      },
    },
    {
      ...TASK,
      name: 'scheduled action',
      start:
        ({ commands, actions }) =>
        (run) =>
          actions.await(TASKS_PER_CALL, () => commands.plan(['act', run])),
    },
  ],
});
