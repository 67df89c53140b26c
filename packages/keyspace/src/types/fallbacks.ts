import { effectiveTerms, type JobTerms, NO_TERMS } from './jobs/job-options.ts';

interface Holder {
  readonly name: string;
  readonly holder: string;
}

interface JobLease {
  readonly name: string;
  readonly id: string;
  readonly token: number;
}

interface Queue {
  readonly name: string;
  readonly terms: JobTerms;
}

/**
 * Functions that convert a newer operation to its oldest equivalent. The rows of the operation table refer to
 * these functions. They are in a separate file because the typed API needs them too, and must not load the
 * table.
 */
export const FALLBACKS = {
  lock: ({ name, holder, ttl, permits, note }: Holder & { ttl: number; permits: number; note: string }) =>
    ({ op: 'acquire', name, holder, ttl, permits, note, when: 'always' }) as const,
  abandon: ({ name, holder }: Holder) => ({ op: 'release', name, holder }) as const,
  putjobs: ({ name, delay, payloads }: Queue & { delay: number; payloads: readonly string[] }) =>
    ({ op: 'put', name, delay, payloads }) as const,
  finish: ({ name, id, token }: JobLease) =>
    ({ op: 'settle', name, id, token, how: 'done', delay: 0, reason: '' }) as const,
  failjob: ({ name, id, token, delay, reason }: JobLease & { delay: number; reason: string }) =>
    ({ op: 'settle', name, id, token, how: 'again', delay, reason }) as const,
  bury: ({ name, id, token, reason }: JobLease & { reason: string }) =>
    ({ op: 'settle', name, id, token, how: 'dead', delay: 0, reason }) as const,
  putstrict: (put: object) => ({ ...put, op: 'putlinked' }) as const,
  takejobs({ name, terms, count }: Queue & { count: number }) {
    const { leaseMs: lease, attempts } = effectiveTerms(NO_TERMS, terms);
    return { op: 'take', name, lease, attempts, count } as const;
  },
};

/** Replaces each operation of a command by its fallback, if it has one. */
export function withFallbacks<Command extends { readonly op: string }>(command: Command): Command {
  if ('steps' in command) return { ...command, steps: (command.steps as Command[]).map(withFallbacks) };
  const fallback = Reflect.get(FALLBACKS, command.op) as ((command: Command) => Command) | undefined;
  return fallback?.(command) ?? command;
}
