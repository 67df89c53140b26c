import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in catch-up. */
export const CATCH_UP_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^a follower makes progress:/, {
    'never-asks-again': {
      what: 'H12: A session requests missing entries only once',
      seed: 4,
      file: 'packages/log-replay/src/entry-session.ts',
      find: '    fetcher.hedge();\n    fetcher.plan();',
      replace: '    if (requests.nextId === 1) fetcher.plan();',
    },
  }),
  ...bugsFor(simulate, /^no peer is blamed without cause:/, {
    'read-buffer-released-early': {
      what: 'A provider releases the buffers of a response before it has sent the response',
      seed: 1,
      file: 'packages/snapshot-sync/src/chunk-server.ts',
      find: '    state.reading -= 1;',
      replace: '    state.reading -= 1;\n    job.loan.release();',
    },
  }),
  ...bugsFor(simulate, /^byte budgets hold:/, {
    'session-holds-anything': {
      what: 'H20: A session buffers all responses without a limit',
      seed: 9,
      file: 'packages/sync-kit/src/run-assembler.ts',
      find: '    if (this.bytes + all <= this.#budgetBytes) return { items, bytes: all };',
      replace: '    if (this.bytes >= 0) return { items, bytes: all };',
      also: [
        {
          file: 'packages/log-replay/src/fetcher.ts',
          find: '    return bytes <= settings.windowBytes ||',
          replace: '    return bytes > 0 ||',
        },
      ],
    },
  }),
];
