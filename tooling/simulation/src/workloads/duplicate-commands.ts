import { SmaltiError } from '@smalti/core';
import type { ClientSessionId } from '@smalti/core-internal';
import type { Clients, Results, Send } from './clients.ts';
import type { Workload } from './workload.ts';

/** A client session whose caller assigns the sequence numbers. */
interface Session {
  readonly id: ClientSessionId;
  last: number;
  isBusy: boolean;
}

const sessions = new WeakMap<Clients, Session[]>();

/**
 * Callers assign their own sequence numbers and send the same command through several nodes, concurrently or
 * in turn. The command must be applied once, and all nodes must return the same result.
 */
export const duplicateCommands: Workload = {
  name: 'repeats',
  everyMs: [50, 400],
  act: (clients) => {
    const { random } = clients;
    const known = sessions.get(clients) ?? [];
    sessions.set(clients, known);
    const session = known.find(({ isBusy }) => !isBusy);
    if (session === undefined || random.chance(0.1)) openSession(clients, known);
    if (session === undefined) return;
    session.isBusy = true;
    session.last += 1;
    clients.send(duplicatingSender(clients, session, known), {
      count: random.chance(0.8) ? 1 : 3,
      op: random.chance(0.1) ? 'refuse' : 'set',
    });
  },
};

function openSession(clients: Clients, known: Session[]): void {
  clients
    .pickNode()
    ?.live?.openSession({ timeoutMs: 1_500 })
    .then(
      (id) => known.push({ id, last: 0, isBusy: false }),
      () => {},
    );
}

function duplicatingSender(clients: Clients, session: Session, known: Session[]): Send {
  return async (commands, options, group) => {
    const { random, world } = clients;
    const { id, last } = session;
    const as = { session: id, sequence: last };
    const through = random.chance(0.5) ? last - 1 : 0;
    const call = (of: typeof group): Promise<Results> =>
      of.executeMany(commands, { ...options, as, through });
    const calls = [call(group)];
    const by = clients.pickNode();
    if (by?.live && random.chance(0.6)) {
      const { live } = by;
      if (random.chance(0.5)) await Promise.allSettled(calls);
      calls.push(call(live).then((results) => ({ ...results, by })));
    }
    const ends = await Promise.allSettled(calls);
    const given = ends.flatMap((end) => (end.status === 'fulfilled' ? [end.value] : []));
    const shown = new Set(given.map(({ results, first }) => JSON.stringify([first, results])));
    if (shown.size > 1)
      world.oracle.violate(
        'commands are applied exactly once',
        `command ${commands[0]?.id} gave ${[...shown].join(' and ')}`,
      );
    const [result] = given;
    session.isBusy = false;
    if (result !== undefined) return result;
    // The next sequence number is now unknown.
    known.splice(known.indexOf(session), 1);
    const errors = ends.flatMap((end) => (end.status === 'rejected' ? [end.reason as SmaltiError] : []));
    throw (
      errors.find(({ outcome }) => outcome !== 'not-applied') ?? errors[0] ?? new SmaltiError('ABORTED', '')
    );
  };
}
