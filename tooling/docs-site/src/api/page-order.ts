/** Assigns each entry to a page, and orders the entries of each page. */
import { ReflectionKind } from 'typedoc';
import { type Api, type Entry, withMembers } from './entries.ts';
import {
  APPLICATION_API,
  COMMON,
  findSubject,
  isBundled,
  isForApplications,
  RUNTIME,
  SUBJECTS,
  type Subject,
} from './subjects.ts';

/** Returns the ordered entries of each subject that has any. */
export function arrangeEntries(api: Api): Map<Subject, Entry[]> {
  const reachable = findReachableFromBundle(api);
  const subjects = api.entries.map((entry) => chooseSubject(entry, reachable.has(entry)));
  return new Map(
    SUBJECTS.filter((subject) => subjects.includes(subject)).map((subject) => [
      subject,
      api.entries.filter((_, i) => subjects[i] === subject).sort((a, b) => compareEntries(subject, a, b)),
    ]),
  );
}

const isInBundle = ({ exports }: Entry): boolean => exports.some(({ entryPoint }) => isBundled(entryPoint));

/** Returns the exports of the package `smalti`, and every type that their signatures reach. */
function findReachableFromBundle(api: Api): Set<Entry> {
  const owners = new Map(api.entries.flatMap((owner) => owner.members.map((member) => [member, owner])));
  const reachable = new Set(api.entries.filter(isInBundle));
  for (const entry of reachable) {
    const used = withMembers(entry).flatMap((each) => [
      ...api.typesUsedBy(each.reflection),
      ...api.inheritedBy(each),
    ]);
    for (const each of used) reachable.add(owners.get(each) ?? each);
  }
  return reachable;
}

function chooseSubject({ path, exports }: Entry, isReachable: boolean): Subject {
  const subject = findSubject(path);
  if (subject === undefined)
    throw new Error(`no API page covers ${path}; add its folder to a subject in subjects.ts`);
  if (APPLICATION_API.subjects.includes(subject)) return isReachable ? subject : RUNTIME;
  return exports.some(({ entryPoint }) => isForApplications(entryPoint)) ? COMMON : subject;
}

export const CATEGORIES = ['Functions', 'Objects', 'Options', 'Other types and constants'] as const;

export function categoryOf({ name, reflection, members }: Entry): (typeof CATEGORIES)[number] {
  if (
    reflection.kindOf(ReflectionKind.Function) ||
    (reflection.kindOf(ReflectionKind.Variable) && reflection.type?.type === 'query')
  )
    return 'Functions';
  if (name.endsWith('Options')) return 'Options';
  const isObject =
    reflection.kindOf(ReflectionKind.Class) || members.some((each) => each.reflection.signatures);
  return isObject ? 'Objects' : 'Other types and constants';
}

/** Puts the main entries first, then the other exports of the package `smalti`, and then the rest. */
function compareEntries({ main }: Subject, a: Entry, b: Entry): number {
  const rank = ({ name }: Entry): number => (main.includes(name) ? main.indexOf(name) : main.length);
  return (
    rank(a) - rank(b) ||
    Number(isInBundle(b)) - Number(isInBundle(a)) ||
    CATEGORIES.indexOf(categoryOf(a)) - CATEGORIES.indexOf(categoryOf(b)) ||
    compareNames(a, b)
  );
}

export function compareNames(a: Entry, b: Entry): number {
  return a.name.localeCompare(b.name, 'en') || a.path.localeCompare(b.path, 'en');
}
