/** Declares the action `mail`, which has a rate, a concurrency and a failure hook, and its commands. */
import type { MachineMap, ServiceActionContext, ServiceContext, TaskFailure } from '@smalti/machine';

/** The concurrency is below the limit, so that both hold tasks back. A window outlasts a failover. */
export const MAIL_OPTIONS = {
  rateLimit: { limit: 3, windowMs: 6_000 },
  concurrency: 2,
  maxAttempts: 2,
  timeoutMs: 1_500,
  backoff: 200,
};
/** The hook stores its input under this key of the map `probes`, which shows its effect in the log. */
export const HOOK_KEY = 'bounced';

/** A task has this input. */
export interface Mail {
  readonly key: string;
  readonly delayMs: number;
}

export type MailContext = ServiceActionContext<
  { cancelMail: unknown; queueMails: unknown },
  Record<never, unknown>
>;
export type SendMail = (mail: Mail, context: MailContext) => Promise<void>;

/** Declares nothing without `send`. */
export function declareMails(send: SendMail | undefined) {
  const commands = {
    queueMails(_state: unknown, mails: readonly Mail[], { schedule, id, random }: ServiceContext): string[] {
      for (const mail of mails) schedule(mail.key, mail.delayMs, 'mail', mail);
      // The count in the last of these ids has one more digit than in the one before it.
      const ids = Array.from({ length: 37 }, id).slice(-2);
      // The recorded seeds of the planted bugs depend on these draws.
      Array.from({ length: 36 }, random);
      return ids;
    },
    cancelMail: (_state: unknown, key: string, { cancel }: ServiceContext): boolean => cancel(key),
    bounce: {
      internal: true as const,
      run: ({ probes }: { probes: MachineMap<unknown> }, failure: TaskFailure): void =>
        void probes.set(HOOK_KEY, failure),
    },
  };
  return {
    commands: (send === undefined ? {} : commands) as typeof commands,
    actions: (send === undefined
      ? {}
      : { mail: { ...MAIL_OPTIONS, onFailure: 'bounce', run: send } }) as object,
  };
}
