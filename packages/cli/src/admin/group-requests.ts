import type { AdminRequest } from '../requests/http-request.ts';
import type { AdminSettings, GroupCommand } from '../settings/admin-settings.ts';

/** Returns the HTTP request for a command. */
export function buildRequest(command: GroupCommand, { force, timeoutMs }: AdminSettings): AdminRequest {
  const query = new URLSearchParams({ timeout: String(timeoutMs), ...(force ? { force: 'true' } : {}) });
  switch (command.name) {
    case 'status':
      return { method: 'GET', path: '/status?backups=true', body: null };
    case 'members':
      return { method: 'GET', path: '/admin/members', body: null };
    case 'audit':
      return { method: 'GET', path: '/audit', body: null, isForOperator: true };
    case 'add':
      return { method: 'POST', path: `/admin/members?${query}`, body: encodeNewMember(command) };
    case 'remove':
      return { method: 'DELETE', path: `/admin/members/${command.nodes.join()}?${query}`, body: null };
    case 'init':
      return { method: 'POST', path: `/admin/init?${query}`, body: null };
    case 'voters':
      return { method: 'POST', path: `/admin/voters/${command.count}?${query}`, body: null };
    case 'transfer':
      if (command.to !== null) query.set('to', command.to);
      return { method: 'POST', path: `/admin/transfer?${query}`, body: null };
    case 'skip': {
      const { index, reason } = command;
      return { method: 'POST', path: `/admin/skip/${index}?${query}`, body: JSON.stringify({ reason }) };
    }
    default:
      return {
        method: 'POST',
        path: `/admin/members/${command.nodes.join()}/${command.name}?${query}`,
        body: null,
      };
  }
}

/** Omits the fields that were not given, because the node may already know their values. */
function encodeNewMember(command: Extract<GroupCommand, { name: 'add' }>): string {
  const { id, incarnation, address, preference } = command;
  const fields = Object.entries({ id, incarnation, address, preference });
  return JSON.stringify(Object.fromEntries(fields.filter(([, value]) => value !== null)));
}
