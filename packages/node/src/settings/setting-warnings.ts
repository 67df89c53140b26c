/**
 * Finds settings that are valid, but probably do not mean what the operator intended. Each finding is a
 * guess, so none is refused.
 */
import { SETTING_ROWS, type Setting, type SettingKey } from './schema.ts';
import { secretWarnings } from './secret-lines.ts';
import type { SettingsSource } from './settings-source.ts';
import { durationWarning, findShellTypo } from './typing-hints.ts';

/** Each pair is a secret, and the file that replaces it. An operator may expect a node to accept both. */
const SECRET_AND_FILE_SETTINGS = [
  ['password', 'passwordFile'],
  ['ticketKey', 'ticketKeyFile'],
  ['adminToken', 'adminTokenFile'],
] as const;

/**
 * Returns the warnings, which never show a secret. Keys and reloaded files are checked where they are parsed.
 * @param adminToken the token from its file or its variable.
 */
export function settingWarnings(source: SettingsSource, adminToken: string | null): string[] {
  const isGiven = (key: SettingKey): boolean => source.raw(key) !== undefined;
  const aboutSecret = (key: SettingKey, text: string): string[] =>
    secretWarnings(text, 'password').map((warning) => `${source.where(key)}: ${warning}`);
  // The admin commands read the token from the same variable, so it often repeats the file.
  const repeatsToken = (key: SettingKey): boolean =>
    key === 'adminToken' && String(source.raw(key)).trim() === adminToken;
  return [
    ...SETTING_ROWS.flatMap(([key, setting]) =>
      isGiven(key)
        ? (warningForDuration(source, key, setting) ?? warningForText(source, key, setting) ?? [])
        : [],
    ),
    ...SECRET_AND_FILE_SETTINGS.filter((pair) => pair.every(isGiven) && !repeatsToken(pair[0])).map(
      ([key, file]) =>
        `${source.where(key)} is ignored, because ${source.where(file)} is set: the node accepts only the content of that file`,
    ),
    ...[source.get('password') ?? []].flat().flatMap((text) => aboutSecret('password', text)),
    ...aboutSecret(isGiven('adminTokenFile') ? 'adminTokenFile' : 'adminToken', adminToken ?? ''),
  ];
}

function warningForDuration(
  source: SettingsSource,
  key: SettingKey,
  { type, defaultText }: Setting,
): string | null {
  // The name of an option states its unit.
  if (type.placeholder !== 'ms' || source.origin === 'options') return null;
  try {
    type.check(`${source.raw(key)}s`);
  } catch {
    // The value is not valid as seconds, so it was not meant that way.
    return null;
  }
  return durationWarning(source.where(key), source.raw(key), Number(defaultText));
}

/** Examines the parsed value, because some checks remove quotation marks and blanks. */
function warningForText(source: SettingsSource, key: SettingKey, { secret }: Setting): string | null {
  if (secret && key !== 'joinTicket') return null;
  const texts = [source.get(key)].flat().filter((each) => typeof each === 'string');
  const slip = [texts.join(), ...texts].map(findShellTypo).find((each) => each !== null);
  return slip === undefined ? null : `${source.where(key)} is used exactly as given, although ${slip}`;
}
