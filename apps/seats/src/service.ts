import { defineService, mapOf } from 'smalti';
import { z } from 'zod';

export const HOLD_MS = 30_000;
const MAX_HELD_SEATS = 4;
const SEATS = [...'ABCD'].flatMap((row) => [...'12345678'].map((number) => row + number));
const seatSchema = z.enum(SEATS);

type Reservation = { customer: string; status: 'held' | 'booked' };

/** Only the leader runs these commands. All writes and tasks of a command commit together, or none does. */
export const seatService = defineService({
  name: 'example.com/seats',
  // The key of a reservation is its seat. Smalti keeps the index up to date with every write.
  state: { reservations: mapOf<Reservation>().index('byCustomer', ['customer', 'status']) },

  commands: {
    hold: {
      schema: seatSchema,
      // The node takes `caller` from the ticket, so a page cannot act as another customer.
      run({ reservations }, seat, { caller, reject, schedule }) {
        const customer = caller ?? reject('ANONYMOUS', 'Sign in to hold a seat.');
        if (reservations.has(seat)) reject('TAKEN', `Seat ${seat} is taken.`);
        if (reservations.by.byCustomer.where(customer, 'held').count() >= MAX_HELD_SEATS)
          reject('TOO_MANY', `You can hold ${MAX_HELD_SEATS} seats at a time. Book them first.`);
        reservations.set(seat, { customer, status: 'held' });
        schedule(`expire/${seat}`, HOLD_MS, 'expire', seat);
        return { expiresInMs: HOLD_MS };
      },
    },

    book: {
      schema: z.array(seatSchema).min(1),
      run({ reservations }, seats, { caller, reject, schedule, cancel }) {
        for (const seat of seats) {
          const hold = reservations.get(seat);
          // A rejection also rolls back the earlier seats.
          if (hold?.status !== 'held' || hold.customer !== caller)
            return reject('NOT_HELD', `You do not hold seat ${seat}.`);
          reservations.set(seat, { ...hold, status: 'booked' });
          cancel(`expire/${seat}`);
        }
        const code = crypto.randomUUID();
        schedule(`confirm/${code}`, 0, 'confirm', { code, customer: caller, seats });
        return code;
      },
    },

    // No client can call an internal command.
    expire: { internal: true, run: ({ reservations }, seat: string) => reservations.delete(seat) },
  },

  queries: {
    seats: ({ reservations }, _, { caller }) =>
      SEATS.map((seat) => {
        const reservation = reservations.get(seat);
        if (reservation === undefined) return { seat, status: 'free' } as const;
        return { seat, status: reservation.customer === caller ? reservation.status : 'taken' } as const;
      }),
  },

  // Outside effects belong in actions, because a command's handler can run again after a leader change.
  actions: {
    async confirm({ code, customer, seats }: { code: string; customer: string; seats: string[] }, { id }) {
      const [_issuer, name] = JSON.parse(customer);
      // Call your mail provider here. An action runs at least once, so pass `id` as the idempotency key.
      console.log(`sent mail ${id} to ${name}: booking ${code} for ${seats.join(', ')}`);
    },
  },
});
