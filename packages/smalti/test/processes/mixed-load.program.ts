// Runs one node for `mixed-load.thorough.test.ts`, and answers each message with its term and peak memory.
import { defineService, mapOf } from '@smalti/machine';
import { openSmalti } from '../../src/index.ts';

const schema = {
  '~standard': { version: 1, vendor: 'none', validate: (value: unknown) => ({ value }) },
} as const;

export const documents = defineService({
  name: 'example.com/documents',
  state: { texts: mapOf<string>() },
  commands: {
    save: { schema, run: ({ texts }, text) => void texts.set(`${String(text).length}`, String(text)) },
    count: { schema, run: (_, input) => (input as unknown[]).length },
  },
  queries: {
    read: { schema, run: ({ texts }, length) => texts.get(`${length}`) },
    count: { schema, run: (_, input) => (input as unknown[]).length },
  },
});

if (import.meta.main) {
  const { isService, ...options } = JSON.parse(process.argv[2] as string);
  const member = await openSmalti({ ...options, ...(isService && { machine: documents }) });
  process.on('disconnect', () => process.exit());
  process.on('message', () =>
    process.send?.({ term: member.group.status().term, peakMiB: process.resourceUsage().maxRSS >> 10 }),
  );
  process.send?.('ready');
}
