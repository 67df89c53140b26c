import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { LAST_RELEASE } from '../src/released.ts';
import { installOldPlugins } from '../src/released-packages.ts';

const SHORT = ['log-store/crash-completed', 'snapshot-store/commit', 'state-sync/gap', 'transport/bond'];

it.each(['old', 'new'] as const)(
  `plugins of ${LAST_RELEASE.version} run with today's core, in the %s suites`,
  (age) => {
    const scratch = mkdtempSync(join(tmpdir(), 'smalti-plugins-'));
    try {
      installOldPlugins(LAST_RELEASE, scratch, age);
      const suites = join(scratch, 'old-plugins.ts');
      copyFileSync(join(import.meta.dirname, '..', 'src', 'old-plugins.ts'), suites);
      const output = execFileSync(process.execPath, [suites, ...SHORT], { cwd: scratch, encoding: 'utf8' });
      expect(output.match(/^\S+: [1-9]\d* cases hold$/gm)).toHaveLength(5);
    } finally {
      rmSync(scratch, { recursive: true });
    }
  },
);
