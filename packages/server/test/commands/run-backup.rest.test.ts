import { execFileSync } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { type BackupSettings, runBackup, runVerify } from '@smalti/cli/internal';
import { freePort } from '@smalti/config/free-port';
import { SmaltiError, silentLogger } from '@smalti/core';
import { filledMachine, OLD_CLUSTER, TestCheckpoints } from '@smalti/fixtures/checkpoints';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const token = 'the-token-of-the-operator';
let dir: string;
let file: string;
let checkpoints: TestCheckpoints;
let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let nodeAddress: string;
let other: Server | null = null;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-backup-'));
  file = join(dir, 'a.backup');
  checkpoints = new TestCheckpoints();
  service = fakeService(new FakeGroup());
  service.checkpoints = checkpoints;
  server = new HttpServer(service, silentLogger, { adminToken: token });
  nodeAddress = `127.0.0.1:${await server.listen('127.0.0.1:0')}`;
});

afterEach(async () => {
  await server.close(10);
  if (other !== null) await new Promise((resolve) => other?.close(resolve));
  other = null;
  rmSync(dir, { recursive: true });
});

async function run(changes: Partial<BackupSettings> = {}, stdout: Writable = new Writable()) {
  const reported = { out: '', error: '' };
  const settings = {
    file,
    http: [nodeAddress],
    token,
    fresh: false,
    force: false,
    timeoutMs: 5_000,
    json: false,
  };
  const code = await runBackup(
    { ...settings, ...changes },
    { out: (text) => (reported.out += text), error: (text) => (reported.error += text) },
    stdout,
  );
  return { code, ...reported };
}

async function verify(json = false) {
  let out = '';
  const code = await runVerify({ file, json }, { out: (text) => (out += text), error: () => {} });
  return { code, out };
}

/** Starts a server that sends the beginning of a backup and disconnects. */
async function startBrokenServer(): Promise<string> {
  const head =
    'HTTP/1.1 200 OK\r\ncontent-type: application/vnd.smalti.backup\r\ntransfer-encoding: chunked\r\n\r\n';
  other = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.end(`${head}5\r\nsmalt\r\n`));
  });
  await new Promise<void>((resolve) => other?.listen(0, '127.0.0.1', resolve));
  return `127.0.0.1:${(other.address() as AddressInfo).port}`;
}

describe('smalti backup', () => {
  it('writes a verified file that only its owner can access', async () => {
    await checkpoints.keep(filledMachine(300), 42);
    const { code, out, error } = await run();
    expect({ code, error }).toEqual({ code: 0, error: '' });
    expect(out).toContain(`${file}: backed up and verified\n  cluster ${OLD_CLUSTER}\n`);
    expect(out).toContain('  index   42, term 3\n  time    2023-11-14T22:13:20.000Z\n');
    expect(out).toMatch(/smalti\/kv\/2, version \d+\n {2}format {2}checkpoint format 1\n/);
    expect(statSync(file).mode & 0o077).toBe(0);
    expect(existsSync(`${file}.part`)).toBe(false);
    expect(await verify()).toMatchObject({ code: 0, out: out.replace('backed up and verified', 'whole') });
  });

  it('prints the same as JSON', async () => {
    await checkpoints.keep(filledMachine(300), 42);
    const { code, out } = await run({ json: true });
    expect(code).toBe(0);
    expect(JSON.parse(out)).toMatchObject({
      file,
      bytes: statSync(file).size,
      cluster: OLD_CLUSTER,
      index: 42,
      term: 3,
      machine: { signature: 'smalti/kv/2' },
      checkpointFormat: 1,
      sections: { birth: { items: 1 }, sessions: { items: 0, bytes: 0 } },
    });
    expect((await verify(true)).out).toBe(out);
  });

  it('never replaces a file unless forced', async () => {
    await checkpoints.keep(filledMachine(3), 42);
    writeFileSync(file, 'mine');
    await expect(run()).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(/already exists.*--force/),
    });
    expect(readFileSync(file, 'utf8')).toBe('mine');
    expect((await run({ force: true })).code).toBe(0);
    expect((await verify()).code).toBe(0);
  });

  it('asks the next node if one is unreachable, disconnects or has no checkpoint', async () => {
    await checkpoints.keep(filledMachine(3), 42);
    const none = new HttpServer(fakeService(new FakeGroup()), silentLogger, { adminToken: token });
    const http = [
      `127.0.0.1:${await freePort()}`,
      await startBrokenServer(),
      `127.0.0.1:${await none.listen('127.0.0.1:0')}`,
      nodeAddress,
    ];
    const { code, error } = await run({ http });
    await none.close(10);
    expect(code).toBe(0);
    expect(error.match(/^[A-Z_]+/gm)).toEqual(['UNREACHABLE', 'NO_ANSWER', 'NO_CHECKPOINT']);
  });

  it('takes a checkpoint for every backup', async () => {
    let index = 6;
    checkpoints.taking = async () => void (await checkpoints.keep(filledMachine(3), ++index));
    expect((await run()).out).toContain('  index   7, term 3\n');
    expect((await run({ force: true })).out).toContain('  index   8, term 3\n');
  });

  it('prefers a node with a majority, and otherwise fails, unless the newest checkpoint is asked for', async () => {
    const noMajority = (): Promise<void> => Promise.reject(new SmaltiError('TIMEOUT', 'no majority'));
    const [behind, group] = [new TestCheckpoints(), new FakeGroup()];
    await behind.keep(filledMachine(3), 5);
    behind.taking = noMajority;
    const cutOff = new HttpServer({ ...fakeService(new FakeGroup()), checkpoints: behind }, silentLogger, {
      adminToken: token,
    });
    const http = [`127.0.0.1:${await cutOff.listen('127.0.0.1:0')}`, nodeAddress];
    const kept = [await checkpoints.keep(filledMachine(3), 42)];
    group.kept = { kept, open: null, cutting: null, waiting: null } as never;
    service.group = group;
    const current = JSON.parse((await run({ http, json: true })).out);
    expect([current.index, current.stale]).toEqual([42, undefined]);

    checkpoints.taking = noMajority;
    const { code, out, error } = await run({ http, allowStale: true, json: true, force: true });
    expect([code, JSON.parse(out)]).toMatchObject([0, { index: 42, stale: true, ageMs: expect.any(Number) }]);
    expect(error).toMatch(/warning: this backup is \d+ h \d+ min old: .* after index 42 .*no majority/);
    const refusal = { code: 1, out: '', error: expect.stringMatching(/no majority\. --allow-stale accepts/) };
    for (const fresh of [false, true]) expect(await run({ http, fresh, force: true })).toMatchObject(refusal);
    await cutOff.close(10);
  });

  it('waits beyond its timeout for a node that is still writing the checkpoint, and shows its progress', async () => {
    const [group, kept] = [new FakeGroup(), [await checkpoints.keep(filledMachine(3), 42)]];
    const cutting = { marker: { index: 50 }, bytes: Math.ceil((kept[0]?.bytes ?? 0) / 2) };
    group.kept = { kept, open: null, cutting, waiting: null } as never;
    service.group = group;
    const lines: string[] = [];
    let finish = (): void => {};
    checkpoints.taking = () => new Promise((resolve) => (finish = resolve));
    // Five polls together last longer than the client's timeout for a node that does not respond.
    const show = (line: string): void => void (lines.push(line) === 5 && finish());
    const output = { out: () => {}, error: () => {}, statusLine: { width: 100, show } as never };
    const settings = {
      file,
      http: [nodeAddress],
      token,
      fresh: false,
      force: false,
      timeoutMs: 1,
      json: false,
    };
    expect(await runBackup(settings, output)).toBe(0);
    expect(lines[0]).toMatch(/^checkpoint on .*\[#+-+\] +50 %/);
  });

  it('writes only the backup to standard output, which verify reads from standard input', async () => {
    await checkpoints.keep(filledMachine(300), 42);
    const pieces: Buffer[] = [];
    const stdout = new Writable({ write: (piece, _, done) => done(void pieces.push(piece)) });
    const { code, out, error } = await run({ file: '-', json: true }, stdout);
    expect([code, out, JSON.parse(error).index]).toEqual([0, '', 42]);
    let verified = '';
    const output = { out: (text: string) => (verified += text), error: () => {} };
    await runVerify({ file: '-', json: true }, output, Readable.from(pieces));
    expect(verified).toBe(error);
    const truncated = Readable.from([Buffer.concat(pieces).subarray(0, -1)]);
    await expect(runVerify({ file: '-', json: true }, output, truncated)).rejects.toThrow(/standard input/);
  });

  it('fails if standard output is a terminal, or closes early', async () => {
    await checkpoints.keep(filledMachine(3), 42);
    await expect(run({ file: '-' }, Object.assign(new Writable(), { isTTY: true }))).rejects.toThrow(
      /terminal/,
    );
    const closed = new Writable({
      write: (_, __, done) => done(Object.assign(new Error(), { code: 'EPIPE' })),
    });
    await expect(
      run(
        { file: '-' },
        closed.on('error', () => {}),
      ),
    ).rejects.toThrow(/EPIPE/);
  });

  it.skipIf(process.platform === 'win32')(
    'writes through links and pipes, and replaces neither',
    async () => {
      await checkpoints.keep(filledMachine(300), 42);
      const [link, pipe] = [join(dir, 'link'), join(dir, 'pipe')];
      symlinkSync('a.backup', link);
      expect((await run({ file: link })).code).toBe(0);
      await expect(run({ file: link })).rejects.toThrow(/--force/);
      expect((await run({ file: link, force: true })).code).toBe(0);
      expect(lstatSync(link).isSymbolicLink()).toBe(true);

      execFileSync('mkfifo', [pipe]);
      const [received] = await Promise.all([readFile(pipe), run({ file: pipe, force: true })]);
      expect([received.equals(readFileSync(file)), lstatSync(pipe).isFIFO()]).toEqual([true, true]);
      const silent = { out: () => {}, error: () => {} };
      const [code] = await Promise.all([
        runVerify({ file: pipe, json: true }, silent),
        writeFile(pipe, received),
      ]);
      expect(code).toBe(0);

      symlinkSync('elsewhere', `${file}.part`);
      await expect(run({ force: true })).rejects.toThrow(/never replaced/);
      await expect(run({ file: dir, force: true })).rejects.toThrow(/is a directory/);
      expect(lstatSync(`${file}.part`).isSymbolicLink()).toBe(true);
    },
  );

  it('leaves no file if it fails, and prints the reason', async () => {
    const failures: [Partial<BackupSettings>, RegExp][] = [
      [{}, /^smalti: NO_CHECKPOINT .*try another/],
      [{ token: 'another-token-than-theirs' }, /^smalti: UNAUTHORIZED /],
      [{ http: [`127.0.0.1:${await freePort()}`] }, /^smalti: UNREACHABLE /],
      [
        { http: [await startBrokenServer()] },
        /^smalti: NO_ANSWER .*the backup was interrupted after 5 bytes/,
      ],
    ];
    for (const [changes, text] of failures) {
      const { code, out, error } = await run(changes);
      expect({ code, out }).toEqual({ code: 1, out: '' });
      expect(error).toMatch(text);
      expect([existsSync(file), existsSync(`${file}.part`)]).toEqual([false, false]);
    }
    const asked = await run({ json: true });
    expect(JSON.parse(asked.out)).toMatchObject({ code: 'NO_CHECKPOINT' });
  });

  it('points to the log of a node that has interrupted the download', async () => {
    await checkpoints.keep(filledMachine(5_000), 10);
    const { parts } = checkpoints.inner.data;
    const lost = [...parts.keys()].at(-100);
    parts.delete(lost as never);
    const { code, error } = await run();
    expect([code, error]).toEqual([1, expect.stringContaining("see the node's log")]);
  });

  it('reports a path that cannot be written', async () => {
    const nowhere = join(dir, 'no', 'a.backup');
    await expect(run({ file: nowhere })).rejects.toMatchObject({
      code: 'STORAGE_ACCESS',
      message: expect.stringMatching(/ENOENT/),
    });
  });
});

describe('smalti verify', () => {
  it('detects damage, and files that are not backups', async () => {
    await checkpoints.keep(filledMachine(300), 42);
    await run();
    const bytes = readFileSync(file);
    const at = Math.floor(bytes.length / 2);
    bytes[at] = (bytes[at] as number) ^ 1;
    writeFileSync(file, bytes);
    await expect(verify()).rejects.toMatchObject({
      code: 'STORAGE_CORRUPT',
      message: expect.stringMatching(/is damaged at byte \d+/),
    });
    writeFileSync(file, bytes.subarray(0, 5_000));
    await expect(verify()).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
    writeFileSync(file, 'something else');
    await expect(verify()).rejects.toMatchObject({ code: 'STORAGE_FOREIGN' });
    rmSync(file);
    await expect(verify()).rejects.toMatchObject({
      code: 'STORAGE_ACCESS',
      message: expect.stringMatching(/ENOENT.*give the path of a backup/),
    });
  });
});
