import { type CallOptions, readOptions } from '@smalti/collections/internal/backend';
import { checkOptionsObject } from '@smalti/core-internal';

/**
 * Checks the shapes of the options that a member passes on to its group, which checks their values.
 * @throws SmaltiError `BAD_OPTION`
 */
export function checkShapes(
  where: string,
  options: CallOptions,
  known: Readonly<Record<string, true>>,
): void {
  checkOptionsObject(where, options, known);
  const { signal } = options;
  if (signal !== undefined) readOptions(where, { signal }, { signal: true });
}
