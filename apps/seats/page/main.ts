import { connectService, SmaltiError } from 'smalti/client';
import { normalizeName } from '../src/customer-name.ts';
// The page imports only the type, so its bundle contains no handler.
import type { seatService } from '../src/service.ts';

const UNAVAILABLE = 'Booking is not available right now.';
const element = (id: string) => document.getElementById(id) as HTMLElement;
const listFormat = new Intl.ListFormat('en');

const customer = new URLSearchParams(location.search).get('customer');
if (customer !== null) {
  showMessage('Connecting…');
  showHall(normalizeName(customer)).catch((error: Error) => showMessage(explain(error)));
}

async function showHall(name: string): Promise<void> {
  const ticket = () => fetch(`/ticket?customer=${encodeURIComponent(name)}`);
  const first = await ticket();
  if (first.status === 400) return showMessage(await first.text());
  const client = await connectService<typeof seatService>(await (await fetch('/nodes')).json(), {
    ticket: async () => (await ticket()).json(),
  });
  element('sign-in').hidden = true;
  element('hall').hidden = false;
  showMessage('Choose a free seat to hold it.');

  /** The seats that this customer holds, and may book. */
  let held: string[] = [];
  /** The seats that this page has booked. The store may report a booking after its reply. */
  const booked = new Set<string>();
  let wasConnected = true;
  function showConnection(): void {
    const isConnected = client.connection.state === 'connected';
    element('connection').textContent =
      `Signed in as ${name} (${isConnected ? 'connected' : 'not connected, so the seats may be out of date'})`;
    if (isConnected && !wasConnected && element('message').textContent?.startsWith(UNAVAILABLE))
      showMessage('Booking is available again.');
    wasConnected = isConnected;
  }
  client.onConnectionChange(showConnection);
  showConnection();

  onClick(element('book'), async () => {
    const seats = held;
    if (seats.length === 0) return 'Hold a seat first.';
    const code = await client.commands.book(seats);
    for (const seat of seats) booked.add(seat);
    held = held.filter((seat) => !booked.has(seat));
    // The next message replaces this one, so the code also goes into a list.
    element('bookings').appendChild(document.createElement('li')).textContent =
      `${listFormat.format(seats)}: code ${code}`;
    return `Your booking code is ${code}.`;
  });

  function addSeat(seat: string): HTMLElement {
    const button = Object.assign(document.createElement('button'), { id: seat });
    onClick(button, async () => {
      const { expiresInMs } = await client.commands.hold(seat);
      return `Book ${seat} within ${expiresInMs / 1000} seconds, or it becomes free again.`;
    });
    return element('seats').appendChild(button);
  }

  // The store continues on another node if its node fails. After an error, such as that of a broken deploy,
  // the next result replaces it.
  const store = client.stores.seats();
  store.subscribe(() => {
    const { data: seats = [], error } = store.getSnapshot();
    element('failure').textContent = error ? `${UNAVAILABLE} The seats cannot be shown.` : '';
    for (const id of ['seats', 'book']) element(id).style.visibility = error ? 'hidden' : '';
    if (error) return console.warn(error);
    const seatsThatAre = (...wanted: string[]) =>
      seats.filter(({ status }) => wanted.includes(status)).map(({ seat }) => seat);
    const expired = seatsThatAre('free', 'taken').filter((seat) => held.includes(seat));
    const bookedElsewhere = seatsThatAre('booked').filter((seat) => held.includes(seat));
    held = seatsThatAre('held').filter((seat) => !booked.has(seat));
    if (expired.length > 0) {
      const rest =
        held.length === 0 ? 'Choose a free seat to hold it.' : `You still hold ${listFormat.format(held)}.`;
      showMessage(`Your hold on ${listFormat.format(expired)} has expired. ${rest}`);
    } else if (bookedElsewhere.length > 0 && element('book').ariaBusy !== 'true')
      showMessage(`You have booked ${listFormat.format(bookedElsewhere)}.`);
    for (const { seat, status } of seats) {
      const button = document.getElementById(seat) ?? addSeat(seat);
      button.textContent = `${seat}\n${status}`;
      button.className = status;
      // Unlike `disabled`, this keeps the keyboard's focus on the button.
      button.ariaDisabled = String(status !== 'free');
    }
  });
}

/** Runs `call` on a click, one call at a time, and shows its text or its error. */
function onClick(button: HTMLElement, call: () => Promise<string>): void {
  // A call can end before the second click of a double click.
  button.onclick = async ({ detail: clicks }) => {
    if (clicks > 1 || button.ariaBusy === 'true' || button.ariaDisabled === 'true') return;
    button.ariaBusy = 'true';
    showMessage('One moment…');
    showMessage(await call().catch(explain));
    button.ariaBusy = 'false';
  };
}

/** Only the service's rejections are written for customers. All other errors are for operators. */
function explain(error: Error): string {
  if (error instanceof SmaltiError && error.code === 'REJECTED') return error.message;
  console.warn(error);
  return error instanceof SmaltiError && error.outcome === 'unknown'
    ? `${UNAVAILABLE} Your request may still go through: check your seats when the connection is back.`
    : `${UNAVAILABLE} Please try again in a moment.`;
}

function showMessage(text: string): void {
  element('message').textContent = text;
}
