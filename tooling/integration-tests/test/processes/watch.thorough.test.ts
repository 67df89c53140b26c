import { mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connectService } from '@smalti/client';
import { until } from '@smalti/config/until';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { killAll } from '../../processes/program.ts';
import { isRunning, StartFixture } from '../../processes/start-process.ts';

const WAIT_MS = 60_000;

const serviceNamed = (name: string): string => `
import { defineService, mapOf } from '${import.meta.resolve('@smalti/machine')}';
import { greeting } from 'shared';
import { mark } from './parts/mark.cjs';
export const service = defineService({
  name: '${name}',
  state: { counts: mapOf<number>() },
  commands: {
    greet({ counts }) {
      console.log('greeting');
      return greeting + mark + counts.update('calls', (count = 0) => count + 1);
    },
    fail() { throw new Error('no luck'); },
  },
});`;

type Service = {
  logWritesSince: number;
  types: { commands: { greet(): string; fail(): void }; queries: object };
};

afterAll(killAll);

it('smalti start --watch follows a day of edits, and leaves no process', { timeout: 300_000 }, async () => {
  await using place = await StartFixture.create();
  const at = (name: string): string => join(place.directory, name);
  /** Saves as many editors do, by renaming a new file. */
  const save = (name: string, text: string): void => {
    mkdirSync(dirname(at(name)), { recursive: true });
    writeFileSync(at('saving'), text);
    renameSync(at('saving'), at(name));
  };
  const config = "import { service } from './service.ts';\nexport default { machine: service };";
  save('package.json', '{ "type": "module" }');
  save('config.ts', config);
  save('service.ts', serviceNamed('example.com/a'));
  save('shared/package.json', '{ "type": "module", "exports": "./index.js" }');
  save('shared/index.js', "export const greeting = 'hello';");
  mkdirSync(at('node_modules'));
  symlinkSync(at('shared'), at('node_modules/shared'), 'junction');

  const start = place.launch(['--watch', '--fresh', '--config', at('config.ts')]);
  let seen = 0;
  /** Waits for the text, and returns the output since the previous call. */
  const printed = async (text: string): Promise<string> => {
    const from = seen;
    await until(`start prints ${text}`, () => start.output.includes(text, from), WAIT_MS).catch((cause) => {
      throw new Error(start.output, { cause });
    });
    seen = start.output.indexOf(text, from) + text.length;
    return start.output.slice(from, seen);
  };

  // The first start lacks a file in a folder that does not exist.
  expect(await printed('no node is running')).toContain('service.ts:4)');
  save('parts/mark.cjs', "exports.mark = '!';");
  await printed('ready ');
  const client = await connectService<Service>(
    [1, 2, 3].map((i) => place.http(i)),
    { timeoutMs: WAIT_MS },
  );
  onTestFinished(() => client.close());
  expect(await client.commands.greet()).toBe('hello!1');
  await printed('  greeting\n');
  await expect(client.commands.fail()).rejects.toThrow('no luck');
  expect(await printed('service.ts:13:')).toContain('error: the command fail threw Error: no luck');

  // Two files change at once, one in a linked package and one with a new import.
  save('shared/index.js', "export const greeting = 'hi';");
  save('parts/new.cjs', "module.exports = '?';");
  save('parts/mark.cjs', "exports.mark = require('./new.cjs');");
  await printed('ready ');
  expect(await client.commands.greet()).toBe('hi?2');

  save('parts/new.cjs', '\nmodule.exports = ;');
  expect(await printed('the nodes keep running the previous code')).toContain('new.cjs:2)\n');
  expect(await client.commands.greet()).toBe('hi?3');

  // The second edit arrives during the restart for the first.
  save('parts/new.cjs', "module.exports = ',';");
  await printed('stopping');
  save('parts/new.cjs', "module.exports = '.';");
  await printed('changed ');
  await printed('starting the group');
  await printed('ready ');
  expect(await client.commands.greet()).toBe('hi.4');

  save('service.ts', serviceNamed('example.com/b'));
  expect(await printed('no node is running')).toContain('If you have edited the name, undo that');
  save('service.ts', serviceNamed('example.com/a'));
  await printed('ready ');
  expect(await client.commands.greet()).toBe('hi.5');
  const logs = () => [1, 2, 3].map((i) => readFileSync(join(place.data, `n${i}.log`), 'utf8')).join();
  expect(logs()).toContain('\ngreeting\n');

  // Ctrl-C arrives while an edit hangs in a loop, where no signal handler runs.
  const pidFile = JSON.stringify(at('pid'));
  save('pid', '');
  save('config.ts', `(await import('node:fs')).writeFileSync(${pidFile}, String(process.pid));\nfor (;;);`);
  const loader = await until(
    'the edit hangs',
    () => Number(readFileSync(at('pid'), 'utf8')) || false,
    WAIT_MS,
  );
  expect(await place.interrupt(start)).toEqual({ code: 0, signal: null });
  const nodes = [...start.output.matchAll(/pid (\d+)/g)].map(([, pid]) => Number(pid));
  expect([loader, ...nodes].filter(isRunning)).toEqual([]);
});
