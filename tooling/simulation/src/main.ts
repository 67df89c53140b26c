/** The `sim` command. It runs the core's simulation, the whole product's, or one after the other. */
import { spawnSync } from 'node:child_process';

const args = process.argv.slice(2).filter((arg) => arg !== '--');
const isCoreOnly = args.some((arg) => arg.startsWith('-') && !/^--(seeds|first|hours)(=|$)/.test(arg));

await import('./limits/load.ts');
if (args.includes('--product')) {
  const { simulateProduct } = await import('./product/command.ts');
  process.exitCode = await simulateProduct(args, (line) => console.log(line));
} else {
  const { sim } = await import('./command/sim.ts');
  process.exitCode = await sim(args, (line) => console.log(line));
  // The core's simulation has changed the product's limits in this process, so the second simulation needs a
  // process of its own.
  if (process.exitCode === 0 && !isCoreOnly) {
    const command = [...process.execArgv, import.meta.filename, '--product', ...args];
    process.exitCode = spawnSync(process.execPath, command, { stdio: 'inherit' }).status ?? 1;
  }
}
