import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { startSettings } from '../../src/settings/start-settings.ts';

const REFUSAL = 'is a pipe, a device or a file descriptor, but each node of smalti start must read';

describe('the files that smalti start passes to its nodes', needs('linux'), () => {
  let folder: string;
  let pipe: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'smalti-start-files-'));
    pipe = join(folder, 'pipe');
    execFileSync('mkfifo', [pipe]);
  });

  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });

  it.each(['password-file', 'tls-cert-file', 'tls-key-file'])('exclude a pipe as --%s', (flag) => {
    expect(() => startSettings({ [flag]: pipe })).toThrow(new RegExp(`^--${flag} .*${REFUSAL}`));
  });

  it.each(['/dev/null', '/dev/fd/999'])('exclude %s as --config, before it is read', (config) => {
    expect(() => startSettings({ config })).toThrow(new RegExp(`^--config .*${REFUSAL}`));
  });

  it('exclude a pipe that the config file or a variable names', () => {
    const config = join(folder, 'config.json');
    writeFileSync(config, JSON.stringify({ 'ticket-key-file': pipe }));
    expect(() => startSettings({ config })).toThrow(new RegExp(`^"ticket-key-file" in .*${REFUSAL}`));
    vi.stubEnv('SMALTI_PASSWORD_FILE', pipe);
    expect(() => startSettings({})).toThrow(new RegExp(`^SMALTI_PASSWORD_FILE.*${REFUSAL}`));
  });

  it('include a link to a regular file', () => {
    const [file, link] = [join(folder, 'password'), join(folder, 'link')];
    writeFileSync(file, 'a long password');
    symlinkSync(file, link);
    expect(startSettings({ 'password-file': link }).passwordFile).toBe(link);
  });
});
