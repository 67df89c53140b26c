import { editDistance } from '@smalti/core-internal';
import { SETTING_ROWS, SETTINGS, variableOf } from './schema.ts';
import { UsageError } from './usage-error.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const VARIABLES = SETTING_ROWS.flatMap(([, setting]) => variableOf(setting) ?? []);
const PASSWORD_VARIABLES = [SETTINGS.password, SETTINGS.passwordFile].flatMap((row) => variableOf(row) ?? []);
/** Kubernetes and Docker set these for every service whose name starts with `smalti`. */
const PLATFORM_NAME_PATTERN = /_SERVICE_(HOST|PORT)|_PORT(_\d+_(TCP|UDP|SCTP).*)?$/;
/** Matches the variable names that other servers use for their password. */
const PASSWORD_NAME_PATTERN = /^SMALTI.*(PASS|PWD|_PW$|_AUTH$)/;
/** A variable name within this edit distance of a known name is reported as a misspelling. */
const MAX_TYPOS = 2;
const PREFIX = 'SMALTI';
/** Applications keep their own options in these variables. */
const APPLICATION_VARIABLES = ['SMALTI_KEY', 'SMALTI_URL', 'SMALTI_URLS', 'SMALTI_TICKET'];

/**
 * Finds empty and misspelled `SMALTI_*` variables, and returns a warning for each. Variables that resemble no
 * setting belong to other programs and are ignored.
 *
 * @throws UsageError if such a variable was meant to set the password, and the node has none.
 */
export function checkEnvironment(environment: Environment, hasPassword: boolean): string[] {
  const warnings: string[] = [];
  for (const [name, value] of Object.entries(environment)) {
    // Windows ignores the case of variable names, so `environment` may also return this variable under its
    // upper-case name.
    const isKnown = VARIABLES.includes(name.toUpperCase()) && environment[name.toUpperCase()] === value;
    if (value === undefined || (isKnown && value !== '')) continue;
    const meant = isKnown ? name.toUpperCase() : intendedVariable(name.toUpperCase());
    if (meant === undefined) {
      const advice = adviceByWords(name.toUpperCase(), value);
      if (advice !== undefined) warnings.push(`${name} is not a known variable (${advice}) and is ignored`);
      continue;
    }
    // An empty admin token needs no warning: it disables the admin API, whose error responses explain why.
    if (isKnown && meant === SETTINGS.adminToken.variable) continue;
    const problem = isKnown ? 'is empty' : `is not a known variable (did you mean ${meant}?)`;
    if (!hasPassword && PASSWORD_VARIABLES.includes(meant)) {
      const rule = `${problem}, so the node would have no password; correct it, or unset it to run without one`;
      throw new UsageError(name, undefined, rule);
    }
    warnings.push(`${name} ${problem} and is ignored`);
  }
  return warnings;
}

function intendedVariable(name: string): string | undefined {
  if (!mayHavePrefix(name) || PLATFORM_NAME_PATTERN.test(name)) return undefined;
  // A short name is close to many others: SMALTI_CI is not a misspelling of SMALTI_ID.
  const near = VARIABLES.find((known) => editDistance(name, known) <= (known.length > 13 ? MAX_TYPOS : 1));
  if (near !== undefined) return near;
  if (PASSWORD_NAME_PATTERN.test(name)) return PASSWORD_VARIABLES[name.endsWith('FILE') ? 1 : 0];
  return name === 'SMALTI_ADMIN_TOKEN'
    ? SETTINGS.adminToken.variable
    : VARIABLES.find((known) => known === `${name}_FILE` && known.includes('TLS'));
}

/**
 * Returns advice for a variable that has the words of a setting's flag or option, with some added or left
 * out. `SMALTI_ARCHIVE_URL`, `SMALTI_NODE_ID` and `SMALTI_JWKS_URL` are examples.
 */
function adviceByWords(name: string, value: string): string | undefined {
  if (!/^SMALTI[_.-]/.test(name) || APPLICATION_VARIABLES.includes(name)) return undefined;
  if (isSetByPlatform(name, value)) return undefined;
  const given = splitWords(name).slice(1);
  const matches = knownNames().flatMap(([known, advice]) => {
    const words = splitWords(known);
    const shared = words.filter((word) => given.includes(word)).length;
    if (shared === 0 || shared < Math.min(words.length, given.length)) return [];
    // The first word counts extra: SMALTI_CLUSTER_ID means the cluster, and not the id.
    return [{ advice, score: 2 * shared + Number(words[0] === given[0]), length: words.length }];
  });
  return matches.sort((a, b) => b.score - a.score || a.length - b.length)[0]?.advice;
}

/**
 * Returns true for the variables of a Kubernetes service or a Docker link. Only the value distinguishes some
 * from an operator's own.
 */
function isSetByPlatform(name: string, value: string): boolean {
  if (/_SERVICE_(HOST|PORT)|_PORT_\d+_|_ENV_/.test(name)) return true;
  return /_PORT=(tcp|udp|sctp):|_NAME=\//.test(`${name}=${value}`);
}

/** Returns every name of every setting of `smalti node`, with the way to set it. */
function knownNames(): (readonly [name: string, advice: string])[] {
  return SETTING_ROWS.flatMap(([, setting]): (readonly [string, string])[] => {
    const { option = [], fileKey, type } = setting;
    const variable = variableOf(setting);
    if (variable !== undefined)
      return [variable.slice(PREFIX.length), option]
        .flat()
        .map((name) => [name, `did you mean ${variable}?`]);
    if (fileKey === undefined) return [];
    return [fileKey, ...Object.keys(type.fields ?? {})].map((name) => [
      name,
      `set "${fileKey}" in the configuration file`,
    ]);
  });
}

/** Splits `MAX_VOTERS` or `maxVoters` into upper-case words, without the S of a plural. */
function splitWords(name: string): string[] {
  const words =
    name
      .replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_')
      .toUpperCase()
      .match(/[A-Z]+/g) ?? [];
  return words.map((word) => word.replace(/S$/, ''));
}

/**
 * Returns false for most variables of other programs, which then need no comparison with every known name. A
 * typo removes at most one letter of the prefix, and shifts the others by at most one place.
 */
function mayHavePrefix(name: string): boolean {
  const start = name.slice(0, PREFIX.length + MAX_TYPOS);
  return [...PREFIX].filter((letter) => !start.includes(letter)).length <= MAX_TYPOS;
}
