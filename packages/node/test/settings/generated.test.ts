import { expect, it } from 'vitest';
import { formatDefault, SETTING_ROWS, type Setting, variableOf } from '../../src/settings/schema.ts';

const OPTIONS = SETTING_ROWS.map(([, setting]) => setting).filter(({ option }) => option !== undefined);
const isOfTls = ({ option }: Setting): boolean => option?.startsWith('tls.') === true;

function property(setting: Setting): string {
  const byDefault = formatDefault(setting);
  const help =
    (setting.optionHelp ?? setting.help) + (byDefault === undefined ? '' : ` Default: ${byDefault}.`);
  const name = `${setting.option?.split('.').at(-1)}${setting.required ? '' : '?'}`;
  return `  /** ${help} */\n  readonly ${name}: ${(setting.optionType ?? setting.type).ts};\n`;
}

const properties = (select: (setting: Setting) => unknown): string =>
  OPTIONS.filter(select).map(property).join('');

// `pnpm generate` rewrites the file.
it('generates the option types from the schema', async () => {
  const source = `// Generated from settings/schema.ts by \`pnpm generate\`. Do not edit.
import type { Preference } from '@smalti/core';
import type { LoggerLike } from '@smalti/platform-node';
import type { Plugins } from '../../plugins/kinds.ts';
import type { MachineFactory, MachineOpener } from '../../machine/node-machine.ts';
import type { Section } from '../../settings/schema.ts';
import type { OpenTelemetryMeter, OpenTelemetryTracer } from '../../telemetry/open-telemetry.ts';

/** The options that make a process a member of a group. */
export interface MemberOptions {
${properties((setting) => !isOfTls(setting))}  /** Enables TLS for clients. The peer port then uses the same certificate, and accepts only TLS. */
  readonly tls?: TlsOptions;
}

/** The certificate of a process. */
export interface TlsOptions {
${properties(isOfTls)}}
`;
  await expect(source).toMatchFileSnapshot('../../src/embedded/generated/options.ts');
});

it('gives no two settings the same name', () => {
  for (const nameOf of [
    ({ option }: Setting) => option,
    ({ flag, fileKey }: Setting) => flag ?? fileKey,
    variableOf,
  ]) {
    const names = SETTING_ROWS.flatMap(([, setting]) => nameOf(setting) ?? []);
    expect([...new Set(names)]).toEqual(names);
  }
});
