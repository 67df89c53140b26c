import { isBytes } from '@smalti/core/internal';

/** Overwrites everything mutable in a value, to detect code that has kept a reference to it. */
export function scramble(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  if (ArrayBuffer.isView(value)) {
    if (isBytes(value)) value.fill(0xa5);
    return;
  }
  if (Object.isFrozen(value)) return;
  for (const [name, member] of Object.entries(value)) {
    scramble(member);
    const other = differentValue(member);
    // Read-only members are skipped without an error.
    if (other !== undefined) Reflect.set(value, name, other);
  }
}

function differentValue(member: unknown): unknown {
  switch (typeof member) {
    case 'string':
      return `${member}, scrambled`;
    case 'number':
      return member + 1_000_003;
    case 'boolean':
      return !member;
    default:
      return undefined;
  }
}
