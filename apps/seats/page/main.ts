import { connectService } from 'smalti/client';
// The page imports only the type, so its bundle contains no handler.
import type { seatService } from '../src/service.ts';

const element = (id: string) => document.getElementById(id) as HTMLElement;

const customer = new URLSearchParams(location.search).get('customer');
if (customer) {
  showMessage('Connecting…');
  showHall(customer).catch((error: Error) => {
    element('hall').hidden = true;
    element('sign-in').hidden = false;
    showMessage(error.message);
  });
}

async function showHall(name: string): Promise<void> {
  const client = await connectService<typeof seatService>(await fetchJson<string[]>('/nodes'), {
    ticket: () => fetchJson<string>(`/ticket?customer=${encodeURIComponent(name)}`),
  });
  function showConnection(): void {
    element('connection').textContent = `Signed in as ${name} (${client.connection.state})`;
  }
  client.onConnectionChange(showConnection);
  showConnection();
  showMessage('Choose a free seat to hold it.');
  element('sign-in').hidden = true;
  element('hall').hidden = false;

  let held: string[] = [];
  onClick(element('book'), async () => {
    if (held.length === 0) return 'Hold a seat first.';
    return `Your booking code is ${await client.commands.book(held)}.`;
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
    element('failure').textContent = error?.message ?? '';
    for (const id of ['seats', 'book']) element(id).style.visibility = error ? 'hidden' : '';
    held = seats.filter(({ status }) => status === 'held').map(({ seat }) => seat);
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
  button.onclick = async () => {
    if (button.ariaBusy === 'true' || button.ariaDisabled === 'true') return;
    button.ariaBusy = 'true';
    showMessage(await call().catch((error: Error) => error.message));
    button.ariaBusy = 'false';
  };
}

function showMessage(text: string): void {
  element('message').textContent = text;
}

async function fetchJson<Body>(path: string): Promise<Body> {
  const response = await fetch(path);
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}
