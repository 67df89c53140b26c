/**
 * The `clean` command removes the outputs and caches of builds and tests. It keeps the installed dependencies
 * and the data of clusters.
 */
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './turbo.ts';

const OUTPUTS = '{dist,coverage,.turbo,.site,.examples,*.tsbuildinfo}';

for (const path of globSync([OUTPUTS, `{packages,apps,tooling}/*/${OUTPUTS}`], { cwd: root }))
  rmSync(join(root, path), { recursive: true });
