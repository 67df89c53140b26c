/** The classes that `A` stands for, in the order in which Redis prints them. */
const ALL_CLASSES = 'g$lshzxetd';
const OTHER_FLAGS = 'nKEm';

/** A class of events: generic, string, list, set, hash, sorted set, expired, stream, or new key. */
export type EventClass = 'g' | '$' | 'l' | 's' | 'h' | 'z' | 'x' | 't' | 'n';

/**
 * Returns a value of Redis's `notify-keyspace-events` in the form that Redis prints, or null if it is
 * invalid.
 */
export function normalizeEventFlags(flags: string): string | null {
  if (!/^[Ag$lshzxetdnKEm]*$/.test(flags)) return null;
  const given = (all: string): string => [...all].filter((flag) => flags.includes(flag)).join('');
  const classes = flags.includes('A') || given(ALL_CLASSES) === ALL_CLASSES ? 'A' : given(ALL_CLASSES);
  return classes + given(OTHER_FLAGS);
}

/** Returns true if the flags enable events of that class. */
export function enablesClass(flags: string, eventClass: EventClass): boolean {
  return flags.includes(eventClass) || (eventClass !== 'n' && flags.includes('A'));
}
