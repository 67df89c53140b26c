import { isDeepStrictEqual } from 'node:util';
import { formatBytes, toShortCursor } from '@smalti/core-internal';
import { decodeText, encodeText } from '@smalti/machine/internal';
import { showCommand, UsageError } from '@smalti/node/internal';
import type { RowListing, ServiceOutline } from '@smalti/node/internal/view';
import { printFailure } from '../requests/print-failure.ts';
import type { AdminSettings } from '../settings/admin-settings.ts';
import type {
  CallCommand,
  DropIndexCommand,
  RowsCommand,
  ServiceCommand,
} from '../settings/service-command.ts';
import { jsonText, NONE, printable, printableKey } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { showIndexes } from './index-views.ts';
import { formatTable } from './job-views.ts';
import {
  encodeQuery,
  MAX_LISTING_CHARACTERS,
  MAX_ROWS_PER_REQUEST,
  MAX_TAGGED_BYTES,
  OPERATOR_READ,
} from './listing-requests.ts';
import { sendToAny } from './send-to-any.ts';

/**
 * Reads the rows of a service, drops an index or calls a handler, and prints the outcome. Returns the exit
 * code.
 */
export function runServiceCommand(
  command: ServiceCommand,
  settings: AdminSettings,
  output: Output,
): Promise<number> {
  if (command.name === 'drop-index') return dropIndex(command, settings, output);
  if (command.name !== 'rows') return callHandler(command, settings, output);
  return command.map === null ? listMaps(settings, output) : listRows(command, settings, output);
}

async function listMaps(settings: AdminSettings, output: Output): Promise<number> {
  const answer = await sendToAny(settings, {
    ...OPERATOR_READ,
    path: `/admin/service?timeout=${settings.timeoutMs}`,
  });
  if (!answer.ok) return printFailure(answer.failure, settings.json, output);
  output.out(settings.json ? jsonText(answer.body) : showOutline(answer.body as unknown as ServiceOutline));
  return ExitCode.done;
}

function showOutline({ maps, indexes, commands, queries }: ServiceOutline): string {
  const list = (names: readonly string[]): string => printable(names.join(', ')) || NONE;
  const rows = maps.map(({ name, keys }) => [name, String(keys)]);
  return `${formatTable('maps', ['MAP', 'ROWS'], rows)}${showIndexes(indexes)}\ncommands: ${list(commands)}\nqueries: ${list(queries)}\n`;
}

async function listRows(command: RowsCommand, settings: AdminSettings, output: Output): Promise<number> {
  const { map, prefix, index, where, reverse } = command;
  const route = index === null ? '/admin/rows' : '/admin/indexes/rows';
  const rows: RowListing['rows'][number][] = [];
  const toCursor = (text: string): string =>
    index === null ? decodeText(toShortCursor(encodeText(text))) : text;
  let after = command.after === null ? null : encodeURIComponent(toCursor(command.after));
  let page: RowListing;
  let characters = 0;
  do {
    const limit = Math.min(MAX_ROWS_PER_REQUEST, command.limit - rows.length);
    const query = encodeQuery({
      map,
      prefix,
      index,
      where,
      reverse: reverse ? 'true' : null,
      limit,
      timeout: settings.timeoutMs,
    });
    const path = `${route}?${query}${after === null ? '' : `&after=${after}`}`;
    const answer = await sendToAny(settings, { ...OPERATOR_READ, path });
    if (!answer.ok) return printFailure(answer.failure, settings.json, output);
    page = answer.body as unknown as RowListing;
    rows.push(...page.rows);
    characters += JSON.stringify(page.rows).length;
    after = page.next;
  } while (after !== null && rows.length < command.limit && characters < MAX_LISTING_CHARACTERS);
  // The flag `--after` takes a plain key, or a cursor.
  const last = toCursor((index === null ? rows.at(-1)?.key : after) ?? '');
  if (settings.json) output.out(jsonText({ ...page, rows, next: after === null ? null : last }));
  else {
    const cells = rows.map(({ key, value }) => [printableKey(key), JSON.stringify(value)]);
    const isSelection = prefix !== null || where !== null || command.after !== null;
    output.out(formatTable(isSelection ? 'such rows' : 'rows', ['KEY', 'VALUE'], cells));
  }
  const advice =
    printable(last) === last
      ? `continue with --after ${showCommand([last])}`
      : 'pass the next key of --json to --after';
  if (after !== null) output.error(`There are more rows: ${advice}. smalti dump writes all of them.\n`);
  return ExitCode.done;
}

async function dropIndex(
  { map, index, isUniqueOnly }: DropIndexCommand,
  settings: AdminSettings,
  output: Output,
): Promise<number> {
  const query = encodeQuery({ map, index, unique: String(isUniqueOnly), timeout: settings.timeoutMs });
  const path = `/admin/indexes/drop?${query}`;
  const answer = await sendToAny(settings, { method: 'POST', path, body: null, checkWith: 'status' });
  if (!answer.ok) return printFailure(answer.failure, settings.json, output);
  const subject = printable(`the index ${index} of ${map}`);
  const text = isUniqueOnly
    ? `${subject} allows duplicates again`
    : `dropped ${subject}; its entries are deleted in the background`;
  output.out(settings.json ? jsonText(answer.body) : `${text}\n`);
  return ExitCode.done;
}

async function callHandler(
  { name, handler, input }: CallCommand,
  settings: AdminSettings,
  output: Output,
): Promise<number> {
  // The node parses the input, so that no integer is rounded on the way.
  const body = input === '-' ? await readStandardInput() : input;
  // An unset variable or a failed pipe must not run the handler without its input.
  if (body?.toString().trim() === '')
    throw new UsageError(
      'INPUT',
      undefined,
      'is empty: give JSON, or omit the argument for a call without input',
    );
  const isCommand = name === 'command';
  const answer = await sendToAny(settings, {
    method: 'POST',
    path: `/admin/${isCommand ? 'commands' : 'queries'}/${encodeURIComponent(handler)}?timeout=${settings.timeoutMs}`,
    body,
    isForOperator: true,
    isChange: isCommand,
    isAdditive: isCommand,
    maxAnswerBytes: MAX_TAGGED_BYTES,
    checkWith: 'rows',
  });
  if (!answer.ok) {
    const code = printFailure(answer.failure, settings.json, output);
    const { outcome, code: errorCode } = answer.failure;
    if (isCommand && outcome !== 'not-applied' && errorCode !== 'NOT_FOUND' && errorCode !== 'NO_ANSWER')
      output.error('The command may have been applied: check with smalti rows before you repeat it.\n');
    return code;
  }
  const { result, index } = answer.body;
  if (settings.json) output.out(jsonText(answer.body));
  else if (isCommand && isDeepStrictEqual(result, { $undefined: true }))
    output.out(`${printable(handler)} was applied at index ${Number(index)}\n`);
  else output.out(jsonText(result));
  return ExitCode.done;
}

async function readStandardInput(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of process.stdin) {
    chunks.push(Buffer.from(chunk));
    bytes += chunk.length;
    if (bytes <= MAX_TAGGED_BYTES) continue;
    const rule = `is larger than ${formatBytes(MAX_TAGGED_BYTES)}: split the work into several calls`;
    throw new UsageError('INPUT', undefined, rule);
  }
  return Buffer.concat(chunks);
}
