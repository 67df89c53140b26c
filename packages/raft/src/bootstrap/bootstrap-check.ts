import { SmaltiError } from '@smalti/core';
import type { RuntimeOptions } from '../context/runtime-options.ts';

/** The option `checkBootstrap`. */
export type BootstrapCheck = NonNullable<RuntimeOptions['checkBootstrap']>;

/** With an unset variable as `peers`, each replica would create a cluster of its own. */
export const refuseUnsetPeers: BootstrapCheck = async () => {
  const text =
    'option peers is undefined, so this node would create a cluster of its own: list the members, or omit the option for a cluster of one';
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'peers' } });
};

/** Resolves with the reason why the program refuses a new cluster, or with null. Never rejects. */
export async function runBootstrapCheck(
  check: BootstrapCheck,
  signal: AbortSignal,
): Promise<SmaltiError | null> {
  try {
    await check(signal);
    return null;
  } catch (error) {
    if (error instanceof SmaltiError) return error;
    const text = `not bootstrapping, because checkBootstrap failed: ${error instanceof Error ? error.message : String(error)}`;
    return new SmaltiError('ALREADY_BORN', text, { cause: error, outcome: 'not-applied' });
  }
}
