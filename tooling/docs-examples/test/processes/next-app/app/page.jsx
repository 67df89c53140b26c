import { connectService } from 'smalti/client';
import { Cards } from '../guide/cards.tsx';
import { currentUser, ticketOf } from './login.js';

export default async function Page() {
  const user = await currentUser();
  if (user === null) return <Cards board="main" />;
  await using client = await connectService(process.env.NODES, { ticket: await ticketOf(user) });
  return <Cards board="main" firstPage={await client.queries.cards({ board: 'main' })} />;
}
