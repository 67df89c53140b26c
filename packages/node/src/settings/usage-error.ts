import { inspect } from 'node:util';
import { SmaltiError } from '@smalti/core';
import { findShellTypo, withoutSecrets } from './typing-hints.ts';

const SECRET_FIELD_PATTERN = /secret|password|token|credentials/i;

/**
 * A flag or a key of the config file is invalid. The code is `BAD_OPTION`, and the process exits with
 * status 2.
 */
export class UsageError extends SmaltiError {
  override readonly name = 'UsageError';

  /**
   * @param where the flag, or the key and its file.
   * @param rule what the value must be, or what to do.
   */
  constructor(where: string, value: unknown, rule: string, options: ErrorOptions = {}) {
    const shown = value === undefined ? '' : ` ${formatRedacted(value)}`;
    const unseen = typeof value === 'string' ? findShellTypo(value) : null;
    const hint = unseen === null || rule.includes(unseen) ? '' : ` (${unseen})`;
    super('BAD_OPTION', `${where}${shown}: ${rule}${hint}`, { ...options, details: { flag: where } });
  }
}

function formatRedacted(value: unknown): string {
  const text =
    typeof value === 'string' ? serialize(withoutSecrets(value)) : withoutSecrets(serialize(value));
  return text.length > 80 ? `${text.slice(0, 80)}…` : text;
}

/** JSON cannot show NaN, functions, bigints or circular objects. */
function serialize(value: unknown): string {
  try {
    if (typeof value === 'string' || typeof value === 'object')
      return JSON.stringify(value, (key, field) => (SECRET_FIELD_PATTERN.test(key) ? '***' : field));
  } catch {}
  return inspect(value, { depth: 0, breakLength: Number.POSITIVE_INFINITY });
}
