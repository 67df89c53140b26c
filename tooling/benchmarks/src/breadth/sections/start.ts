/**
 * The start of programs and of tests. A program's figure includes the start of Node.js, which is its floor.
 */
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import type * as Testing from 'smalti/testing';
import { runNode, runSmalti } from '../run-node.ts';
import { defineSection, type Environment, type Frequency, type Operation, type Start } from '../section.ts';
import { entryPointOf } from '../servers.ts';
import { defineUsers } from '../user-service.ts';

type Context = Environment & { readonly testing: typeof Testing };

const WRITE = ".map('m').set('a', 1)";
const SERVICE =
  "entry.defineService({ name: 'a', state: { m: entry.mapOf() }, commands: { c: ({ m }) => m.set('a', 1) } })";

function program(name: string, called: Frequency, start: Start<Context>): Operation<Context> {
  const floor = { name: 'node -e 0', meters: ['children'], start: () => () => runNode('-e', '0') } as const;
  // The first run fills the compile cache, and creates the used directory.
  const startAfterOneRun: Start<Context> = async (context, cleanUp) => {
    const step = await start(context, cleanUp);
    await step(-1);
    return step;
  };
  return {
    name,
    called,
    per: ['start', 1],
    meters: ['children'],
    isCold: true,
    start: startAfterOneRun,
    floor,
  };
}

/**
 * Runs a module that imports an entry point as `entry`. Its source can also use `load` for a further entry
 * point, a new path `fresh`, a path `used` that all runs share, and three free `addresses`.
 */
function script(name: string, called: Frequency, entryPoint: string, source = ''): Operation<Context> {
  return program(name, called, async ({ root, directory }) => {
    const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const used = join(directory, name.replaceAll(/\W/g, ''));
    return (run) => {
      const names = JSON.stringify([entryPointOf(root, '*'), used, used + run, addresses]);
      const head = `const [path, used, fresh, addresses] = ${names}, load = (name) => import(path.replace('*', name));`;
      return runNode(
        '--input-type=module',
        '-e',
        `${head} const entry = await load('${entryPoint}'); ${source}; process.exit()`,
      );
    };
  });
}

function laterTest(name: string, run: (context: Context) => Promise<unknown>): Operation<Context> {
  return { name, called: 'sometimes', per: ['test', 1], start: (context) => () => run(context) };
}

export const START_SECTION = defineSection<Context>({
  name: 'start',
  servers: ['keyspace'],
  meters: ['self'],
  open: async (environment) => ({
    ...environment,
    testing: await import(entryPointOf(environment.root, 'testing')),
  }),
  operations: [
    script("import 'smalti'", 'sometimes', 'index'),
    script("import 'smalti/client'", 'sometimes', 'client'),
    script("import 'smalti/testing'", 'sometimes', 'testing'),
    script(
      'a member in memory, and a write',
      'sometimes',
      'index',
      `await (await entry.openSmalti())${WRITE}`,
    ),
    script(
      'a new directory, and a write',
      'rarely',
      'index',
      `await (await entry.openSmalti({ data: fresh }))${WRITE}`,
    ),
    script(
      'a used directory, and a write',
      'sometimes',
      'index',
      `await (await entry.openSmalti({ data: used }))${WRITE}`,
    ),
    script(
      'a member with HTTP',
      'sometimes',
      'index',
      'await entry.openSmalti({ data: fresh, http: addresses[0] })',
    ),
    script(
      'three new members in one process',
      'rarely',
      'index',
      `const [first] = await Promise.all(addresses.map((listen, at) => entry.openSmalti({
        data: fresh + '-' + at, listen, key: 'k'.repeat(32), peers: addresses.filter((each) => each !== listen),
      })));
      await first${WRITE}`,
    ),
    script(
      'the first testService, and a command',
      'sometimes',
      'index',
      `await (await load('testing')).testService(${SERVICE}).commands.c()`,
    ),
    script(
      'the first testCluster, and a write',
      'sometimes',
      'testing',
      `await (await (await entry.testCluster()).connect())${WRITE}`,
    ),
    program(
      'smalti --version',
      'rarely',
      ({ root }) =>
        () =>
          runSmalti(root, '--version'),
    ),
    program(
      'smalti status',
      'sometimes',
      ({ root, servers }) =>
        () =>
          runSmalti(root, 'status', '--http', `127.0.0.1:${servers.keyspace.httpPort}`),
    ),
    laterTest('a later member in memory, and a write', async ({ library }) => {
      await using member = await library.openSmalti();
      await member.map('m').set('a', 1);
    }),
    laterTest('a later testService, and a command', ({ library, testing }) =>
      testing.testService(defineUsers(library)).commands.count('a'),
    ),
    laterTest('a later testCluster, and a write', async ({ testing }) => {
      await using cluster = await testing.testCluster();
      await (await cluster.connect()).map('m').set('a', 1);
    }),
  ],
});
