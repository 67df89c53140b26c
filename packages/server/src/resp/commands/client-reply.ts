import { SYNTAX } from '../arguments/set-options.ts';
import type { Subcommand } from '../arguments/subcommands.ts';
import { failure, OK } from '../protocol/reply.ts';
import { word } from '../state/command.ts';

/** `CLIENT REPLY`. The reply queue drops the replies. Published messages and the confirmations of subscriptions are always sent. */
export const clientReply: Subcommand = {
  arity: 3,
  help: '(ON|OFF|SKIP): Send replies, send none, or omit the reply to the next command.',
  run(call) {
    const { connection } = call;
    const mode = word(call, 2).toLowerCase();
    if (connection.transaction.open) return failure('ERR CLIENT REPLY is not allowed inside a transaction');
    if (mode !== 'on' && mode !== 'off' && mode !== 'skip') return SYNTAX;
    if (mode !== 'skip' || connection.replyMode !== 'off') connection.replyMode = mode;
    if (mode !== 'on') return '';
    call.unmute?.();
    return OK;
  },
};
