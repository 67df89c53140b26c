import type { Scheduler, SmaltiError } from '@smalti/core';
import { type PluginDescriptor, PluginMismatch } from '@smalti/core';
import {
  isThenable,
  messageOf,
  missingMethod,
  type Shape,
  synchronous,
  withShape,
} from '@smalti/core/internal';
import type { ClosePorts } from './slow-calls.ts';

/**
 * The ports that the checks of a plugin use. They use them only for a plugin that departs from its contract.
 */
export interface GuardPorts extends ClosePorts {
  readonly scheduler: Pick<Scheduler, 'endOfTurn'>;
}

/**
 * Makes the synchronous calls to one plugin, and keeps its first violation of the contract.
 *
 * The runtime calls plugins from timers and I/O callbacks, where a throw would end the process. So once there
 * is a listener, a violation goes to it at the end of the event loop turn, and the caller gets a harmless
 * fallback value. Until then, a violation is thrown.
 */
export class PluginGuard {
  readonly ports: GuardPorts;
  readonly #pluginName: string;
  #listener: ((error: SmaltiError) => void) | null = null;
  #violation: SmaltiError | null = null;

  constructor({ name }: Pick<PluginDescriptor, 'name'>, ports: GuardPorts) {
    this.#pluginName = name;
    this.ports = ports;
  }

  get violation(): SmaltiError | null {
    return this.#violation;
  }

  /** Returns the name of a method or property for messages. */
  nameOf(member: string): string {
    return `${member} of ${this.#pluginName}`;
  }

  listen(listener: (error: SmaltiError) => void): void {
    this.#listener = listener;
    if (this.#violation !== null) this.#notifyListener(this.#violation);
  }

  /** Records a violation, unless there is an earlier one. */
  violated(error: SmaltiError): void {
    if (this.#violation !== null) return;
    this.#violation = error;
    this.#notifyListener(error);
  }

  /**
   * Returns a function that calls a synchronous method of `target`, and checks its result.
   *
   * @param owner precedes the method's name in messages, such as `bond.`.
   * @param fallback is returned after a violation.
   */
  wrapQuery<Args extends unknown[], T>(
    target: object,
    owner: string,
    key: string,
    wanted: Shape,
    fallback: () => T,
  ): (...args: Args) => T {
    const name = this.nameOf(owner + key);
    return (...args) => {
      try {
        return withShape(
          synchronous(bindMethod(target, key, name).apply(target, args), name),
          wanted,
          name,
        ) as T;
      } catch (error) {
        this.#handleThrow(name, error);
        return fallback();
      }
    };
  }

  /**
   * Returns a function that calls a method without a result. The method may be asynchronous, but must not
   * reject.
   */
  wrapCommand<Args extends unknown[]>(target: object, owner: string, key: string): (...args: Args) => void {
    const name = this.nameOf(owner + key);
    return (...args) => {
      try {
        const result = bindMethod(target, key, name).apply(target, args);
        if (isThenable(result)) result.then(undefined, (error) => this.violated(toPluginError(name, error)));
      } catch (error) {
        this.#handleThrow(name, error);
      }
    };
  }

  /**
   * Returns a function that reads a property, and gives its last valid value after a violation.
   *
   * @throws PluginMismatch if the property is invalid now.
   */
  wrapProperty<Target extends object, Key extends keyof Target & string>(
    target: Target,
    owner: string,
    key: Key,
    wanted: Shape,
  ): () => Target[Key] {
    const name = this.nameOf(owner + key);
    let valid = callPlugin(name, () => withShape(target[key], wanted, name, 'has'));
    return () => {
      try {
        const value = target[key];
        // Unlike an object, a number that was valid cannot have become invalid.
        if (typeof value !== 'number' || value !== valid) valid = withShape(value, wanted, name, 'has');
      } catch (error) {
        this.#handleThrow(name, error);
      }
      return valid;
    };
  }

  /** Returns true if an argument that the plugin has passed to `callback` is valid. */
  accepts(callback: string, argument: unknown, wanted: Shape): boolean {
    if (wanted(argument) === null) return true;
    try {
      withShape(argument, wanted, this.#pluginName, `called ${callback} with`);
    } catch (error) {
      this.violated(toPluginError(callback, error));
    }
    return false;
  }

  #handleThrow(name: string, thrown: unknown): void {
    const error = toPluginError(name, thrown);
    this.violated(error);
    if (this.#listener === null) throw error;
  }

  #notifyListener(error: SmaltiError): void {
    if (this.#listener !== null) this.ports.scheduler.endOfTurn(() => this.#listener?.(error));
  }
}

/**
 * Looks a method up at each call, because a plugin may lack one that is never needed.
 * @throws PluginMismatch if it is missing.
 */
export function bindMethod(target: object, key: string, name: string): (...args: unknown[]) => unknown {
  const method: unknown = Reflect.get(target, key);
  if (typeof method !== 'function') throw missingMethod(name);
  return method as (...args: unknown[]) => unknown;
}

/**
 * Runs plugin code.
 * @throws PluginMismatch naming the method, whatever the code throws.
 */
export function callPlugin<T>(method: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw toPluginError(method, error);
  }
}

/** Returns the error for a method that has thrown or rejected, although its contract does not allow that. */
export function toPluginError(method: string, error: unknown): SmaltiError {
  if (error instanceof PluginMismatch) return error;
  const text = `${method} failed: ${messageOf(error)}`;
  return new PluginMismatch('PLUGIN_MISMATCH', text, { cause: error, details: { method } });
}
