import { anyInput } from '@smalti/config/any-input';
import { defineService, mapOf } from '../../src/index.ts';

type Cursors = { after?: string | null; until?: string | null };

/** Each caller sees only its own notes, two on a page. */
export const notes = defineService({
  name: 'example.com/notes',
  state: { notes: mapOf<{ owner: string | null; folder: string }>().index('byFolder', ['owner', 'folder']) },
  commands: {
    add: {
      schema: anyInput<{ text: string; folder: string }>(),
      run: ({ notes }, { text, folder }, { caller }) => notes.set(text, { owner: caller, folder }),
    },
  },
  queries: {
    page: {
      schema: anyInput<{ folder: string } & Cursors>(),
      run({ notes }, { folder, after, until }, { caller }) {
        const { rows, next } = notes.by.byFolder.where(caller, folder).page({ after, until, limit: 2 });
        return { rows: rows.map(([text]) => text), next };
      },
    },
    all: ({ notes }, { after, until }: Cursors) => notes.by.byFolder.where().page({ after, until, limit: 2 }),
    firstPage: ({ notes }) => notes.by.byFolder.where().page({ limit: 2 }),
    count: {
      schema: anyInput<{ folder: string }>(),
      run: ({ notes }, { folder }, { caller }) => notes.by.byFolder.where(caller, folder).count(),
    },
    size: ({ notes }) => notes.size,
    secret: { internal: true, run: () => 'secret' },
  },
});
