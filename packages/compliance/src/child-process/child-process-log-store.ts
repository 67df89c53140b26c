import type { GroupLog, LogStore, PeerId, SmaltiError, StoreCallback } from '@smalti/core';
import type { LogStoreAbility, LogStoreFactory } from '../log-store/harness.ts';
import { ChildHarness, createDirectory } from './child-harness.ts';
import type { ChildStore } from './child-store.ts';
import { type LogStoreFacts, RECORD_TARGET } from './protocol.ts';

/** The options for testing a store in a child process. */
export interface ChildProcessLogStore {
  /**
   * The file URL of the child's program, which must call `serveLogStore`. Node.js runs it directly, so a
   * `.ts` file may use only syntax that Node.js can strip.
   */
  readonly program: URL;
  /** An extra argument for `open`. It must be JSON-serializable. */
  readonly options?: unknown;
  /**
   * Default: `reopen`, `crash`, `lock`, `foreign`. Add the ability `files`, unless the store's library writes
   * to a file, such as a diagnostic log, at every start. The other abilities need control of the disk, and
   * cannot be declared here.
   */
  readonly abilities?: readonly ('reopen' | 'crash' | 'lock' | 'foreign' | 'files')[];
  /** The parent of the test directories. The default is the system's temporary directory. */
  readonly directory?: string;
}

const ABILITIES: readonly LogStoreAbility[] = ['reopen', 'crash', 'lock', 'foreign'];
const GETTERS: ReadonlySet<string> = new Set([
  'groups',
  ...['group', 'hardState', 'base', 'last', 'terms', 'configurations', 'bytes'],
]);
const CALLBACK_METHODS: ReadonlySet<string> = new Set([
  ...['openGroup', 'close', 'write', 'read', 'prunePrefix', 'resetTo', 'probe', 'replace'],
]);

/**
 * Creates a factory for stores on a real disk, including those built on native libraries. Each store runs in
 * a child process and is crashed with `kill -9`. The cases for missing syncs and I/O errors need Linux with
 * `strace` and `prlimit`, and are skipped elsewhere.
 *
 * Starting processes is slow, so use few seeds.
 *
 * @example
 * ```ts
 * import { logStoreSuite, registerCases } from '@smalti/compliance';
 * import { childProcessLogStore } from '@smalti/compliance/child-process';
 * import { describe, it } from 'vitest';
 *
 * const factory = childProcessLogStore({ program: new URL('./my-store-process.ts', import.meta.url) });
 * registerCases({ describe, it }, 'my store, killed', logStoreSuite(factory, { seeds: 2 }));
 * ```
 */
export function childProcessLogStore(options: ChildProcessLogStore): LogStoreFactory {
  return {
    abilities: options.abilities ?? ABILITIES,
    create: async () => new LogStoreChildHarness(options, await createDirectory(options)),
  };
}

class LogStoreChildHarness extends ChildHarness {
  async open(node: PeerId): Promise<LogStore> {
    return createProxy(await this.start(node), 0) as LogStore;
  }
}

/** Returns a proxy for the store (target 0), its record or one of its logs. It also forwards getters. */
function createProxy(child: ChildStore, target: number): LogStore | GroupLog {
  const { properties, hasRecord } = child.facts as LogStoreFacts;
  return new Proxy({} as LogStore & GroupLog, {
    get: (_, member) => {
      const name = String(member);
      if (name === 'then') return undefined;
      if (name === 'record') return hasRecord ? createProxy(child, RECORD_TARGET) : undefined;
      if (target === 0 && name in properties) return properties[name as keyof typeof properties];
      if (GETTERS.has(name)) return child.get(target, name);
      if (name === 'onFault')
        return (listener: (error: SmaltiError) => void) => {
          child.onFault = listener;
        };
      if (!CALLBACK_METHODS.has(name))
        return (...args: readonly unknown[]) => child.call(target, name, ...args);
      return (...given: readonly unknown[]): void => {
        const done = given.at(-1) as StoreCallback<unknown>;
        child.submit<unknown>(target, name, given.slice(0, -1), (error, value) =>
          done(error, error === null && name === 'openGroup' ? createProxy(child, value as number) : value),
        );
      };
    },
  });
}
