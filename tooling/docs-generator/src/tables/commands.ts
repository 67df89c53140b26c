import {
  type CommandDescription,
  commandDescriptions,
  redisCommandDescriptions,
} from '@smalti/server/internal/reference';
import { code, escapeTags, table } from '../markdown.ts';

type Flag = CommandDescription['flags'][number];

/** The flags of this command are exactly those that all commands that query nodes have in common. */
const SHARED_FLAGS_COMMAND = 'status';

/**
 * Lists each `smalti` command with its flags. The shared flags are listed only once, under
 * {@link SHARED_FLAGS_COMMAND}.
 */
export function formatCliCommands(): string {
  const commands = commandDescriptions();
  const common = commands.find(({ name }) => name === SHARED_FLAGS_COMMAND)?.flags ?? [];
  const isCommon = ({ flag, text }: Flag): boolean =>
    common.some((each) => each.flag === flag && each.text === text);
  return commands
    .map(({ name, usage, summary, flags }) => {
      const refers = name !== SHARED_FLAGS_COMMAND && flags.filter(isCommon).length === common.length;
      const own = refers ? flags.filter((each) => !isCommon(each)) : flags;
      const rows = own.map(({ flag, text }) => [code(flag), escapeTags(text)]);
      return [
        `## smalti ${name}\n\n${summary}\n\n    smalti ${usage}`,
        ...(rows.length === 0 ? [] : [table(['flag', 'what it does'], rows)]),
        ...(refers
          ? [
              `It takes the flags of [smalti ${SHARED_FLAGS_COMMAND}](#smalti-${SHARED_FLAGS_COMMAND}) as well.`,
            ]
          : []),
      ].join('\n\n');
    })
    .join('\n\n');
}

const REDIS_GROUP_TITLES: Readonly<Record<string, string>> = {
  string: 'Strings',
  bitmap: 'Bits',
  hash: 'Hashes',
  list: 'Lists',
  set: 'Sets',
  'sorted-set': 'Sorted sets',
  stream: 'Streams',
  generic: 'Keys',
  transactions: 'Transactions',
  scripting: 'Scripting',
  pubsub: 'Channels',
  smalti: 'Exactly-once writes',
  connection: 'The connection',
  server: 'The server',
};

/** Lists the Redis commands by category. */
export function formatRedisCommands(): string {
  const commands = redisCommandDescriptions();
  const unknown = commands.find(({ group }) => REDIS_GROUP_TITLES[group] === undefined);
  if (unknown !== undefined)
    throw new Error(
      `${unknown.name} belongs to the group ${unknown.group}, which needs a title in GROUPS of ${import.meta.filename}`,
    );
  return Object.entries(REDIS_GROUP_TITLES)
    .map(([group, title]) => {
      const rows = commands
        .filter((each) => each.group === group)
        .map(({ name, summary, differs, inTransactions }) => [
          code(name.toUpperCase()),
          summary,
          [differs, inTransactions ? null : 'Refused between `MULTI` and `EXEC`.'].filter(Boolean).join(' '),
        ]);
      return `### ${title}\n\n${table(['command', 'what it does', 'not as in Redis'], rows)}`;
    })
    .join('\n\n');
}
