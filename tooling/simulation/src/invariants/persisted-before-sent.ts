import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A node sends nothing in a term until the term and vote are on disk, and acknowledges only entries that are
 * on disk.
 */
export const persistedBeforeSent: CheckerFactory = (oracle) => {
  const name = 'state is on disk before messages that depend on it are sent';
  return {
    name,
    sent: ({ from, to, body }) => {
      const { durableHard, durableTerms, terms, key } = oracle.mirror(from);
      if (!('term' in body) || body.type === 'pre-vote' || body.type === 'pre-vote-reply') return;
      const sentTerm = body.type === 'forward' || body.type === 'forward-reply' ? 0 : body.term;
      if (durableHard.term < sentTerm) {
        oracle.violate(
          name,
          `${from} sends ${body.type} of term ${body.term}, but its disk has term ${durableHard.term}`,
        );
      }
      if (body.type === 'vote' && durableHard.term === body.term && durableHard.vote !== key) {
        oracle.violate(name, `${from} campaigns in term ${body.term} without its own vote on disk`);
      }
      if (body.type === 'vote-reply' && body.granted) {
        const kept = durableHard.term > body.term || durableHard.vote?.startsWith(`${to}@`);
        if (kept !== true)
          oracle.violate(name, `${from} gives ${to} a vote of term ${body.term} that is not on its disk`);
      }
      if (body.type === 'append-reply' || body.type === 'heartbeat-reply') {
        // The acknowledged entry must be the log's current one, not an overwritten one that is still on disk.
        if (durableTerms[body.match] === terms[body.match] && body.match < terms.length) return;
        const what = `${from} acknowledges entries up to ${body.match}, of term ${terms[body.match]} there`;
        oracle.violate(name, `${what}: its disk has ${durableTerms[body.match] ?? 'nothing'}`);
      }
    },
  };
};
