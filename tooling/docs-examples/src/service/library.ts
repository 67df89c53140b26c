import { defineService, mapOf } from 'smalti';
import { z } from 'zod';
import { mailer } from './mailer.ts';

export const library = defineService({
  name: 'example.com/library',
  state: { loans: mapOf<{ reader: string; until: number }>() },
  commands: {
    borrow: {
      schema: z.object({ book: z.string().max(100), days: z.int().min(1).max(30) }),
      run({ loans }, { book, days }, { caller, time, reject, schedule }) {
        if (caller === null) return reject('ANONYMOUS');
        if (loans.has(book)) return reject('ON_LOAN', `${book} is on loan`);
        const ms = days * 86_400_000;
        loans.set(book, { reader: caller, until: time + ms });
        schedule(`expire/${book}`, ms, 'expire', book);
        return time + ms;
      },
    },
    giveBack: {
      schema: z.string(),
      run({ loans }, book, { caller, reject, cancel }) {
        if (loans.get(book)?.reader !== caller) reject('NOT_YOURS');
        loans.delete(book);
        cancel(`expire/${book}`);
      },
    },
    expire: {
      internal: true,
      run({ loans }, book: string, { id, schedule }) {
        loans.delete(book);
        schedule(`announce/${id()}`, 0, 'announce', book);
      },
    },
  },
  queries: {
    onLoan: ({ loans }, _, { caller }) =>
      [...loans].map(([book, { reader }]) => ({ book, isMine: reader === caller })),
  },
  actions: {
    announce: (book: string, { id, signal }) =>
      mailer.send(`${book} is available`, { idempotencyKey: id, signal }),
  },
});
