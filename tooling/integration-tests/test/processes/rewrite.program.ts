/** A node with the keyspace or a service, which sends its addresses, and rewrites rows when it is asked. */
import { defineService, mapOf, openSmalti } from 'smalti';

const { isService, ...options } = JSON.parse(process.argv[2] as string);
const machine = defineService({
  name: 'example.com/rows',
  state: { rows: mapOf<string>() },
  commands: {
    put({ rows }, [key, value]: [string, string]) {
      // Only a command that grows the state can be refused.
      rows.set(`written ${rows.size}`, key);
      rows.set(key, value);
    },
  },
});
const member = await openSmalti({ ...options, ...(isService && { machine }) });
process.on('disconnect', () => process.exit());
process.on('message', ([key, value]: [string, string]) => {
  const reply = (outcome: string) => process.send?.([key, outcome]);
  member
    .map('rows')
    .set(key, value, { timeoutMs: 60_000 })
    .then(
      () => reply('ok'),
      ({ code }) => reply(code),
    );
});
process.send?.(member.servers);
