import { ComplianceError } from '../suite/expect.ts';
import type { LogStoreAbility, LogStoreHarness } from './harness.ts';

/** The ability that each harness method requires. */
const ABILITY_BY_METHOD = {
  crash: 'crash',
  fill: 'full',
  free: 'full',
  breakDown: 'failure',
  readFiles: 'files',
  flipBit: 'files',
} as const satisfies Partial<Record<keyof LogStoreHarness, LogStoreAbility>>;

/**
 * Wraps a harness so that it rejects the use of undeclared abilities. No case can then depend on an ability
 * that the case does not list.
 */
export function restrictToDeclared(
  harness: LogStoreHarness,
  abilities: readonly LogStoreAbility[],
): LogStoreHarness {
  return new Proxy(harness, {
    get: (target, name) => {
      const needs = ABILITY_BY_METHOD[name as keyof typeof ABILITY_BY_METHOD] as LogStoreAbility | undefined;
      if (needs !== undefined && !abilities.includes(needs)) {
        return () =>
          Promise.reject(new ComplianceError(`${String(name)} needs the ability ${needs}: declare it`));
      }
      const member: unknown = Reflect.get(target, name, target);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
