import { defineService, mapOf } from 'smalti';

const anyInput = {
  '~standard': { version: 1, vendor: 'none', validate: (value: unknown) => ({ value }) },
} as const;

export const DOCUMENT_SIZES = [4_000_000, 1_000_000, 250_000];

/** A service whose queries return large documents. */
export const documentsService = defineService({
  name: 'example.com/documents',
  state: { documents: mapOf<string>() },
  commands: {
    save: {
      schema: anyInput,
      run: ({ documents }, bytes) => documents.set(`${bytes}`, 'x'.repeat(Number(bytes))),
    },
  },
  queries: { read: { schema: anyInput, run: ({ documents }, bytes) => documents.get(`${bytes}`) } },
});
