import { currentUser, ticketOf } from '../../login.js';

export async function GET() {
  const user = await currentUser();
  return user === null ? new Response(null, { status: 401 }) : new Response(await ticketOf(user));
}
