import { mutationCommand } from './command/mutation.ts';

process.exitCode = await mutationCommand(process.argv.slice(2), (line) => console.log(line));
