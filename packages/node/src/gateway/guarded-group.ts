import type { SmaltiError } from '@smalti/core';
import { setImmediate } from '@smalti/platform-node/internal';
import type { Group, GroupHandle } from '@smalti/raft';
import type { Admitted, Gateway } from './gateway.ts';

type Writes<C, Q, R> = Pick<GroupHandle<C, Q, R>, 'execute' | 'executeMany' | 'feed' | 'feedMany' | 'submit'>;

/**
 * Returns a view of a group whose commands, and those of its handles, go through the gateway's admission
 * checks. They are not queued: `OVERLOADED` still applies.
 */
export function guardedGroup<C, Q, R>(group: Group<C, Q, R>, gateway: Gateway<C>): Group<C, Q, R> {
  const handle = (): GroupHandle<C, Q, R> => guardedHandle(group.handle(), gateway);
  return overrideMethods(group, { ...guardedWrites(group, gateway), handle });
}

/** Returns a view of a handle whose commands go through the gateway's admission checks. */
export function guardedHandle<C, Q, R>(
  handle: GroupHandle<C, Q, R>,
  gateway: Gateway<C>,
): GroupHandle<C, Q, R> {
  return overrideMethods(handle, guardedWrites(handle, gateway));
}

function guardedWrites<C, Q, R>(handle: GroupHandle<C, Q, R>, gateway: Gateway<C>): Writes<C, Q, R> {
  /** Admits all commands or none. `send` is called synchronously, which keeps the order of calls. */
  const guard = async <T>(commands: readonly C[], send: (commands: C[]) => Promise<T>): Promise<T> => {
    // The handle reports what is not a list.
    if (
      typeof commands !== 'object' ||
      commands?.[Symbol.iterator] === undefined ||
      Buffer.isBuffer(commands)
    )
      return await send(commands as C[]);
    const admitted: Admitted<C>[] = [];
    try {
      for (const command of commands) {
        const verdict = gateway.admit(command);
        if (verdict.refused !== null) throw gateway.errorOf(verdict);
        admitted.push(verdict);
      }
      return await send(admitted.map(({ command }) => command));
    } finally {
      for (const each of admitted) gateway.release(each);
    }
  };
  return {
    execute: (command, options) => guard([command], ([sent]) => handle.execute(sent as C, options)),
    executeMany: (commands, options) => guard(commands, (sent) => handle.executeMany(sent, options)),
    feed: (command, options) => guard([command], ([sent]) => handle.feed(sent as C, options)),
    feedMany: (commands, options) => guard(commands, (sent) => handle.feedMany(sent, options)),
    submit(command, done, options) {
      const verdict = gateway.admit(command);
      if (verdict.refused !== null) {
        const error: SmaltiError = gateway.errorOf(verdict);
        // Call `done` asynchronously, so that a caller that resubmits from `done` cannot starve the event
        // loop.
        setImmediate(() => done(error, null));
        return;
      }
      handle.submit(
        verdict.command,
        (error, executed) => {
          gateway.release(verdict);
          done(error, executed);
        },
        options,
      );
    },
  };
}

/**
 * Returns `target` with some methods replaced. The others are bound to `target`, because they use its private
 * fields.
 */
function overrideMethods<T extends object>(target: T, methods: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      if (Object.hasOwn(methods, name)) return Reflect.get(methods, name);
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' && name !== 'constructor' ? value.bind(target) : value;
    },
  });
}
