import type { SmaltiError } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import type { KvGroup, KvHandle } from '../service/index.ts';
import type { Admitted, Gateway } from './gateway.ts';

type Writes = Pick<KvHandle, 'execute' | 'executeMany' | 'feed' | 'feedMany' | 'submit'>;

/** Returns a view of a group whose commands, and those of its handles, pass the gateway. They are not queued: `OVERLOADED` still applies. */
export function guardedGroup(group: KvGroup, gateway: Gateway): KvGroup {
  const handle = (): KvHandle => guardedHandle(group.handle(), gateway);
  return overlay(group, { ...guardedWrites(group, gateway), handle });
}

/** Returns a view of a handle whose commands pass the gateway. */
export function guardedHandle(handle: KvHandle, gateway: Gateway): KvHandle {
  return overlay(handle, guardedWrites(handle, gateway));
}

function guardedWrites(handle: KvHandle, gateway: Gateway): Writes {
  /** Admits all commands or none. `send` is called synchronously, which keeps the order of calls. */
  const guard = async <T>(
    commands: readonly KvCommand[],
    send: (commands: KvCommand[]) => Promise<T>,
  ): Promise<T> => {
    const admitted: Admitted[] = [];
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
    execute: (command, options) => guard([command], ([sent]) => handle.execute(sent as KvCommand, options)),
    executeMany: (commands, options) => guard(commands, (sent) => handle.executeMany(sent, options)),
    feed: (command, options) => guard([command], ([sent]) => handle.feed(sent as KvCommand, options)),
    feedMany: (commands, options) => guard(commands, (sent) => handle.feedMany(sent, options)),
    submit(command, done, options) {
      const verdict = gateway.admit(command);
      if (verdict.refused !== null) {
        const error: SmaltiError = gateway.errorOf(verdict);
        // A loop that submits again from `done` must not starve the event loop.
        setImmediate(done, error, null);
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

/** Returns `target` with some methods replaced. The others are bound to `target`, because they use its private fields. */
function overlay<T extends object>(target: T, methods: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      if (Object.hasOwn(methods, name)) return Reflect.get(methods, name);
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' && name !== 'constructor' ? value.bind(target) : value;
    },
  });
}
