import { type MouseEvent, useEffect, useState } from 'react';
import { explain, UNAVAILABLE } from './explain.ts';
import { useClient, useLive } from './hooks.ts';

const CHOOSE = 'Choose a free seat to hold it.';
const list = (seats: readonly string[]) => new Intl.ListFormat('en').format(seats);

export function Hall({ customer }: { customer: string }) {
  const { client, isConnected } = useClient();
  // The query continues on another node if its node fails. After an error, such as that of a broken deploy,
  // the next result replaces it.
  const { data: seats, error } = useLive('seats');
  const [message, setMessage] = useState(CHOOSE);
  const [bookings, setBookings] = useState<{ code: string; seats: string[] }[]>([]);
  /** The ids of the buttons whose calls are in flight. */
  const [busy, setBusy] = useState<string[]>([]);

  const seatsThatAre = (...wanted: string[]) =>
    (seats ?? []).filter(({ status }) => wanted.includes(status)).map(({ seat }) => seat);
  // A slow query may report a booking after its reply.
  const held = seatsThatAre('held').filter((seat) => !bookings.some((each) => each.seats.includes(seat)));

  const [lastHeld, setLastHeld] = useState(held);
  if (seats !== undefined && list(held) !== list(lastHeld)) {
    const expired = seatsThatAre('free', 'taken').filter((seat) => lastHeld.includes(seat));
    const booked = seatsThatAre('booked').filter((seat) => lastHeld.includes(seat));
    const rest = held.length === 0 ? CHOOSE : `You still hold ${list(held)}.`;
    if (expired.length > 0) setMessage(`Your hold on ${list(expired)} has expired. ${rest}`);
    else if (
      booked.length > 0 &&
      !busy.includes('book') &&
      !bookings.at(-1)?.seats.includes(String(booked[0]))
    )
      setMessage(`You have booked ${list(booked)}.`);
    setLastHeld(held);
  }
  useEffect(() => {
    if (isConnected)
      setMessage((text) => (text.startsWith(UNAVAILABLE) ? 'Booking is available again.' : text));
  }, [isConnected]);
  useEffect(() => {
    if (error) console.warn(error);
  }, [error]);

  if (error) return <p role="alert">{UNAVAILABLE} The seats cannot be shown.</p>;
  if (client === undefined || seats === undefined) return <p role="status">Connecting…</p>;
  const { commands } = client;

  async function hold(seat: string): Promise<string> {
    const { expiresInMs } = await commands.hold(seat);
    return `Book ${seat} within ${expiresInMs / 1000} seconds, or it becomes free again.`;
  }

  async function book(): Promise<string> {
    if (held.length === 0) return 'Hold a seat first.';
    const code = await commands.book(held);
    // The next message replaces this one, so the code also goes into a list.
    setBookings((earlier) => [...earlier, { code, seats: held }]);
    return `Your booking code is ${code}.`;
  }

  /** Returns the props of a button that runs `call`, one call at a time, and shows its text or its error. */
  function calling(id: string, call: () => Promise<string>, isDisabled = false) {
    async function onClick({ detail: clicks }: MouseEvent): Promise<void> {
      // A call can end before the second click of a double click.
      if (clicks > 1 || isDisabled || busy.includes(id)) return;
      setBusy((ids) => [...ids, id]);
      setMessage('One moment…');
      setMessage(await call().catch(explain));
      setBusy((ids) => ids.filter((each) => each !== id));
    }
    // Unlike `disabled`, `aria-disabled` keeps the keyboard's focus on the button.
    return { id, onClick, 'aria-busy': busy.includes(id), 'aria-disabled': isDisabled };
  }

  return (
    <>
      <p id="connection" role="status">
        Signed in as {customer} (
        {isConnected ? 'connected' : 'not connected, so the seats may be out of date'})
      </p>
      <p id="stage">Stage</p>
      <fieldset id="seats" aria-label="Seats">
        {seats.map(({ seat, status }) => (
          <button
            key={seat}
            type="button"
            className={status}
            {...calling(seat, () => hold(seat), status !== 'free')}
          >
            {`${seat}\n${status}`}
          </button>
        ))}
      </fieldset>
      <button type="button" {...calling('book', book)}>
        Book held seats
      </button>
      <p id="message" role="status">
        {message}
      </p>
      <ul id="bookings" aria-label="Your bookings">
        {bookings.map(({ code, seats }) => (
          <li key={code}>
            {list(seats)}: code {code}
          </li>
        ))}
      </ul>
    </>
  );
}
