import { drawn } from './command/drawn.ts';

process.exitCode = await drawn(process.argv.slice(2), (line) => console.log(line));
