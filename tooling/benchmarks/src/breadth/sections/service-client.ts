/** A service through its client, beside JSON in Redis. */
import { Countdown } from '../countdown.ts';
import {
  BATCH_SIZE,
  fillInBatches,
  LONE_SMALL,
  MANY_SMALL,
  MEDIUM,
  range,
  type Sample,
  userOf,
  usersFrom,
} from '../data.ts';
import { atOnce, defineSection, type Environment, type Floor, type Operation } from '../section.ts';
import { connectRedis, LONG_CALL } from '../servers.ts';
import type { UserService } from '../user-service.ts';

export function connectUsers({ library, servers }: Environment) {
  return library.connectService<UserService>(`ws://127.0.0.1:${servers.service.httpPort}`);
}

type Context = Environment & { readonly client: Awaited<ReturnType<typeof connectUsers>> };

const PAGE = usersFrom(0, 50);
/** With this many rows, each city has more than a page. */
const INDEXED_ROWS = 10_000;

/** The peer stores a value as one JSON text. */
function viaRedis(call: 'set' | 'get', value: unknown): Floor<Context> {
  return {
    name: 'ioredis + Redis',
    meters: ['self', 'redis'],
    async start({ servers }, cleanUp) {
      const redis = cleanUp.adopt(connectRedis(servers.redis), (each) => each.disconnect());
      const set = () => redis.set('value', JSON.stringify(value));
      await set();
      return call === 'set' ? set : async () => JSON.parse((await redis.get('value')) as string);
    },
  };
}

function valueOperations({ label, value, called, width }: Sample): Operation<Context>[] {
  const put = ({ client }: Context) => client.commands.put([label, value]);
  return [
    {
      ...atOnce(`command, ${label}`, width),
      called,
      start: (context) => () => put(context),
      floor: viaRedis('set', value),
    },
    {
      ...atOnce(`query, ${label}`, width),
      called,
      data: put,
      start:
        ({ client }) =>
        () =>
          client.queries.get(label),
      floor: viaRedis('get', value),
    },
  ];
}

function storeIndexed({ client }: Context): Promise<void> {
  return fillInBatches(INDEXED_ROWS, (first) =>
    client.commands.fill(['indexed', first, BATCH_SIZE], LONG_CALL),
  );
}

/** Only the server counts, because each viewer would be a browser of its own. */
function livePage(viewers: number): Operation<Context> {
  return {
    name: `changed live page of 50 rows, ${viewers === 1 ? 'one viewer' : `${viewers} viewers`}`,
    called: 'often',
    per: ['viewer', viewers],
    meters: ['service'],
    data: storeIndexed,
    async start(context, cleanUp) {
      const countdown = new Countdown();
      let name = '';
      for (let viewer = 0; viewer < viewers; viewer++) {
        const store = cleanUp.use(await connectUsers(context)).stores.page(userOf(0).city);
        store.subscribe(() => {
          if (store.getSnapshot().data?.rows[0]?.[1].name === name) countdown.count();
        });
      }
      return (run) => {
        name = `renamed for ${viewers}, ${run}`;
        return countdown.await(viewers, () =>
          context.client.commands.save({ ...userOf(0), name }, LONG_CALL),
        );
      };
    },
    floor: { name: 'JSON for each', start: () => () => range(viewers, () => JSON.stringify(PAGE)) },
  };
}

export const SERVICE_CLIENT_SECTION = defineSection<Context>({
  name: 'service client',
  servers: ['service', 'redis'],
  meters: ['self', 'service'],
  open: async (environment) => ({ ...environment, client: await connectUsers(environment) }),
  operations: [
    ...[MANY_SMALL, LONE_SMALL, MEDIUM].flatMap(valueOperations),
    {
      name: 'query of 1,000 rows',
      called: 'often',
      per: ['row', BATCH_SIZE],
      data: ({ client }) => client.commands.fill(['plain', 0, BATCH_SIZE]),
      start:
        ({ client }) =>
        () =>
          client.queries.rows(BATCH_SIZE),
      floor: viaRedis('get', usersFrom(0)),
    },
    livePage(1),
    livePage(100),
  ],
});
