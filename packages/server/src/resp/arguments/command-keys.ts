import type { RespCommand } from '../context/command.ts';

/** Returns the keys in a request, or null if its arguments are invalid. */
type KeyFinder = (words: readonly string[]) => readonly string[] | null;

/** Finds keys that are preceded by their count. The count is the word at index `at`. */
function countedKeys(at: number, minCount = 1): KeyFinder {
  return (words) => {
    const count = /^\d+$/.test(words[at] ?? '') ? Number(words[at]) : -1;
    return count < minCount || at + count >= words.length ? null : words.slice(at + 1, at + 1 + count);
  };
}

const destinationAndSourceKeys: KeyFinder = (words) => {
  const sources = countedKeys(2)(words);
  return sources && [...words.slice(1, 2), ...sources];
};

const keyAfterSubcommand: KeyFinder = (words) => words.slice(2, 3);

/** Finds the first half of the words after `STREAMS`, which comes at `from` or later. */
function streamKeys(from: number): KeyFinder {
  return (words) => {
    const at = words.findIndex((word, index) => index >= from && word.toLowerCase() === 'streams') + 1;
    return at === 0 || at === words.length ? null : words.slice(at, at + (words.length - at) / 2);
  };
}

const SORT_OPTION_ARITY: ReadonlyMap<string, number> = new Map(
  Object.entries({ limit: 2, by: 1, get: 1, store: 1 }),
);

const findKeysOfSort: KeyFinder = (words) => {
  let destination: readonly string[] = [];
  for (let at = 2; at < words.length; at++) {
    const option = words[at]?.toLowerCase() ?? '';
    if (option === 'store') destination = words.slice(at + 1, at + 2);
    at += SORT_OPTION_ARITY.get(option) ?? 0;
  }
  return [...words.slice(1, 2), ...destination];
};

/** The commands whose keys are not at the fixed positions given in the command table. */
const KEY_FINDERS: ReadonlyMap<string, KeyFinder> = new Map(
  (
    [
      ['eval evalsha eval_ro evalsha_ro', countedKeys(2, 0)],
      ['lmpop zmpop sintercard zintercard zunion zinter zdiff', countedKeys(1)],
      ['blmpop bzmpop', countedKeys(2)],
      ['zunionstore zinterstore zdiffstore', destinationAndSourceKeys],
      ['object memory xgroup xinfo', keyAfterSubcommand],
      ['xread', streamKeys(1)],
      ['xreadgroup', streamKeys(4)],
      ['sort', findKeysOfSort],
    ] as const
  ).flatMap(([names, finder]) => names.split(' ').map((name) => [name, finder] as const)),
);

/** Returns true if requests of the command can name keys. */
export function hasKeys({ name, keys }: RespCommand): boolean {
  return keys[0] > 0 || KEY_FINDERS.has(name);
}

/** Returns the keys in a request of a command that {@link hasKeys}, or null if its arguments are invalid. */
export function findKeys(
  { name, keys: [first, last, step] }: RespCommand,
  words: readonly string[],
): readonly string[] | null {
  const finder = KEY_FINDERS.get(name);
  if (finder !== undefined) return finder(words);
  return words.slice(first, last < 0 ? words.length + last + 1 : last + 1).filter((_, at) => at % step === 0);
}
