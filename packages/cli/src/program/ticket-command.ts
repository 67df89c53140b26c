import {
  checked,
  checkGrants,
  checks,
  DEFAULT_TICKET_TTL_MS,
  decodeText,
  type Flags,
  GRANTS,
  readFlag,
  readNamedFile,
  SETTINGS,
  signingKeyIn,
  signTicket,
  ticketTtl,
  UsageError,
} from '@smalti/node/internal';
import type { Command } from 'commander';

const KEY_VARIABLE = SETTINGS.ticketKey.variable;

/** Adds `smalti ticket`, which needs no node. */
export function addTicketCommand(program: Command, run: (flags: Flags) => Promise<void>): void {
  const command = program
    .command('ticket')
    .description(
      'Print a ticket: a credential that expires, and allows only what it grants. Each grant flag may be repeated, and its value may end with * to match a prefix.',
    )
    .option(
      '--ticket-key-file <file>',
      `file with a secret that the nodes have as a ticket key, or a private key in PEM or JWK format (default: ${KEY_VARIABLE})`,
    )
    .option('--subject <name>', 'the holder of the ticket, such as a user id')
    .option('--ttl <ms>', 'how long the ticket is valid, such as 1h or 30d (default: 15m)')
    .option(
      '--ticket-audience <name>',
      'the audience of the ticket; needed if the nodes have --ticket-audience',
    )
    .option('--ticket-issuer <name>', 'the issuer of the ticket; needed if the nodes have --ticket-issuer');
  const collect = (value: string, earlier: readonly string[] = []) => [...earlier, value];
  for (const [name, { kind, help }] of Object.entries(GRANTS)) {
    if (kind === 'switch') command.option(`--${name}`, `may ${help}`);
    else command.option(`--${name} <name>`, `may ${help}`, collect);
  }
  command.action(run);
}

/**
 * Returns the ticket that the flags describe.
 * @throws UsageError.
 */
export function issueFromFlags(flags: Flags, warn: (warning: string) => void): Promise<string> {
  const given = Object.entries(flags).filter(([name]) => Object.hasOwn(GRANTS, name));
  if (flags.subject === undefined)
    throw new UsageError('--subject', undefined, 'is missing: name the holder, as in --subject ada');
  if (given.length === 0)
    throw new UsageError('the ticket', undefined, 'grants nothing: add a grant, such as --read prices');
  // Splitting a value at commas would grant access to too many names if the comma is part of a single name.
  for (const [name, names] of given) {
    const list = Array.isArray(names) ? names.find((each) => each.includes(',')) : undefined;
    if (list !== undefined)
      throw new UsageError(
        `--${name}`,
        list,
        'has a comma: repeat the flag for each name, or use issueTicket',
      );
  }
  const issuer = readFlag<string | undefined>(flags, 'ticket-issuer', checks.text, undefined);
  const claims = {
    ...(issuer === undefined ? {} : { issuer }),
    subject: checked('--subject', flags.subject, checks.text),
    grants: checked('the grants', Object.fromEntries(given), (value) => checkGrants(value, 'refuse')),
    expiresAt: Date.now() + readFlag(flags, 'ttl', ticketTtl, DEFAULT_TICKET_TTL_MS),
  };
  const audience = readFlag<string | undefined>(flags, 'ticket-audience', checks.text, undefined);
  return signTicket(
    readSigningKey(readFlag(flags, 'ticket-key-file', checks.path, undefined), warn),
    claims,
    audience,
  );
}

function readSigningKey(
  file: string | undefined,
  warn: (warning: string) => void,
): ReturnType<typeof signingKeyIn> {
  const flag = '--ticket-key-file';
  const parse = (where: string, text: string) =>
    checked(where, file, () => signingKeyIn(text, (warning) => warn(`${where}: ${warning}`)));
  if (file !== undefined) return parse(flag, decodeText(readNamedFile(flag, file, 'check the path')));
  const text = process.env[KEY_VARIABLE];
  if (text) return parse(KEY_VARIABLE, text);
  throw new UsageError(flag, undefined, `is missing: give the file, or set ${KEY_VARIABLE}`);
}
