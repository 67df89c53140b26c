import { StrictMode, useActionState, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { normalizeName } from '../src/customer-name.ts';
import { explain } from './explain.ts';
import { Hall } from './hall.tsx';
import { SmaltiProvider } from './hooks.ts';

const addresses = (await (await fetch('/nodes')).json()) as string[];
const requestTicket = (customer: string) => fetch(`/ticket?customer=${encodeURIComponent(customer)}`);

function App() {
  const [customer, setCustomer] = useState(() => sessionStorage.getItem('customer'));
  function changeCustomer(name: string | null): void {
    if (name === null) sessionStorage.removeItem('customer');
    else sessionStorage.setItem('customer', name);
    setCustomer(name);
  }
  if (customer === null) return <SignIn onSignIn={changeCustomer} />;
  const ticket = async () => (await requestTicket(customer)).json() as Promise<string>;
  // The provider closes its client when it unmounts, which it does at sign-out.
  return (
    <SmaltiProvider addresses={addresses} user={customer} ticket={ticket}>
      <Hall customer={customer} />
      <button type="button" onClick={() => changeCustomer(null)}>
        Sign out
      </button>
    </SmaltiProvider>
  );
}

function SignIn({ onSignIn }: { onSignIn: (customer: string) => void }) {
  async function signIn(form: FormData): Promise<string> {
    const customer = normalizeName(String(form.get('customer')));
    const response = await requestTicket(customer);
    if (response.status === 400) return response.text();
    onSignIn(customer);
    return '';
  }
  const [message, submit] = useActionState((_: string, form: FormData) => signIn(form).catch(explain), '');
  return (
    <form action={submit}>
      <label>
        Your name <input name="customer" required maxLength={40} autoComplete="given-name" />
      </label>{' '}
      <button type="submit">Sign in</button>
      <p id="message" role="status">
        {message}
      </p>
    </form>
  );
}

createRoot(document.getElementById('app') as HTMLElement).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
