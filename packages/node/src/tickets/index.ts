export { checkGrants, GRANTS } from './grants.ts';
export {
  DEFAULT_TICKET_TTL_MS,
  type IssueTicketOptions,
  issueTicket,
  JwtValidator,
  signTicket,
  ticketTtl,
} from './jwt.ts';
export { Ticket, ticketExpired } from './ticket.ts';
export { signingKeyIn } from './ticket-keys.ts';
