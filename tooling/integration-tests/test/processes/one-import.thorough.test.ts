import { expect, it } from 'vitest';
import { programsOfReadme, withPrograms } from '../../processes/smalti-programs.ts';

/** Returns the README's first program, changed to run until it is asked to exit. */
function program(): string {
  const [first = ''] = programsOfReadme();
  const places = first
    .replace("data: './data'", 'data: process.env.DATA')
    .replace("listen: '10.0.0.1:9001'", 'listen: process.env.LISTEN')
    .replace("peers: ['10.0.0.2:9001', '10.0.0.3:9001']", 'peers: process.env.PEERS.split(" ")');
  expect(places).not.toContain('10.0.0.');
  const end = `
    console.log(JSON.stringify(await users.get('ada')));
    for await (const _ of process.stdin);
    await smalti.close();`;
  return places.replace('await smalti.close();', end);
}

it('the program of the README runs as three processes, with one import', { timeout: 60_000 }, async () => {
  await withPrograms(program(), 3, async (programs) => {
    const output = await Promise.all(programs.map((each) => each.readLine()));
    expect(output).toEqual(programs.map(() => '{"name":"Ada"}'));
    expect(await Promise.all(programs.map((each) => each.end()))).toEqual([0, 0, 0]);
  });
});
