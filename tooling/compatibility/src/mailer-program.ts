/**
 * A service with tasks, for release 0.6.0 and today's code. Its parent process calls the functions of `api`
 * over IPC.
 */
import { defineService, mapOf, openSmalti, type SmaltiOptions } from 'smalti';

const schema = {
  '~standard': {
    version: 1,
    validate: (value: unknown) =>
      typeof value === 'string' ? { value } : { issues: [{ message: 'not a string', path: ['to'] }] },
  },
} as const;

/** Release 0.6.0 refuses a declaration with `repeat`. */
const defineMailer = (repeats: boolean) =>
  defineService({
    name: 'example.com/mailer',
    state: { sent: mapOf<boolean>() },
    commands: {
      plan: { schema, run: (_, key, { schedule }) => schedule(key, 0, 'send', key) },
      send: { internal: true, run: ({ sent }, key: string) => void sent.set(key, true) },
    },
    queries: { sent: ({ sent }) => [...sent.scan()].map(([key]) => key) },
    ...(repeats && { repeat: { send: { schedule: '@every 1000h', input: 'digest' } } }),
  });

const api = {
  async open(options: Omit<SmaltiOptions, 'machine'>, repeats: boolean): Promise<void> {
    await openSmalti({ ...options, machine: defineMailer(repeats) });
  },
};

type Api = typeof api;

process.on('message', ({ id, args }: { id: number; args: Parameters<Api['open']> }) => {
  api.open(...args).then(
    () => process.send?.({ id }),
    (error: Error) => process.send?.({ id, error: error.stack }),
  );
});
process.on('disconnect', () => process.exit());
