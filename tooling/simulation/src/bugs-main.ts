import { loadBugs } from './bugs/catalogue.ts';
import { bugsCommand } from './command/bugs.ts';

process.exitCode = await bugsCommand(await loadBugs())(process.argv.slice(2), (line) => console.log(line));
