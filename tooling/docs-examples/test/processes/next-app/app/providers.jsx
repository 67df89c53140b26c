'use client';
// biome-ignore lint/correctness/noUndeclaredDependencies: the test installs the package
import { useRouter } from 'next/navigation';
import { SmaltiProvider } from '../guide/hooks.ts';

async function fetchTicket() {
  const response = await fetch('/api/ticket');
  return response.status === 401 ? null : response.text();
}

export function Providers({ addresses, user, children }) {
  // The test refreshes the server components after it has changed the cookie.
  const router = useRouter();
  if (typeof window !== 'undefined') globalThis.router = router;
  return (
    <SmaltiProvider addresses={addresses} user={user} ticket={fetchTicket}>
      <main>{children}</main>
    </SmaltiProvider>
  );
}
