// biome-ignore lint/correctness/noUndeclaredDependencies: the test installs the package
import { cookies } from 'next/headers';
import { issueTicket } from 'smalti';

export const currentUser = async () => (await cookies()).get('user')?.value ?? null;

export const ticketOf = (subject) =>
  issueTicket({ key: process.env.TICKET_KEY, subject, grants: { query: ['cards'] } });
