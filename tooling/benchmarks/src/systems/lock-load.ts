/**
 * Acquires and releases locks, with a separate lock for each concurrent loop. Arguments: `connectSmalti` or
 * `etcd`, and the port of the leader.
 */
import { connect } from 'node:http2';
import protobuf from 'protobufjs/minimal.js';
import { connectSmalti } from 'smalti/client';
import { serveLoads } from './embedded-load.ts';

const [library, port] = process.argv.slice(2);
const LEASE_ID = 1;
const LEASE_SECONDS = 3_600;
const GRPC_HEADER_BYTES = 5;

type LockCycle = (name: string) => Promise<unknown>;

/**
 * Uses etcd's lock service, with one lease for all locks. The messages of `rpc.proto` and `v3lock.proto` are
 * encoded by field number.
 */
async function etcdCycle(): Promise<LockCycle> {
  const session = connect(`http://127.0.0.1:${port}`);
  const call = (path: string, message: protobuf.Writer): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      const [header, body, chunks] = [Buffer.alloc(GRPC_HEADER_BYTES), message.finish(), [] as Buffer[]];
      header.writeUInt32BE(body.length, 1);
      session
        .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' })
        .on('data', (chunk: Buffer) => chunks.push(chunk))
        .on('error', reject)
        .on('end', () => {
          if (chunks.length === 0) reject(new Error(`etcd has refused ${path}`));
          else resolve(Buffer.concat(chunks).subarray(GRPC_HEADER_BYTES));
        })
        .end(Buffer.concat([header, body]));
    });
  const message = (): protobuf.Writer => new protobuf.Writer();
  await call(
    '/etcdserverpb.Lease/LeaseGrant',
    message().uint32(8).uint32(LEASE_SECONDS).uint32(16).uint32(LEASE_ID),
  );
  return async (name) => {
    const reply = new protobuf.Reader(
      await call('/v3lockpb.Lock/Lock', message().uint32(10).string(name).uint32(16).uint32(LEASE_ID)),
    );
    // The reply has a header, and then the key that stands for the lock.
    reply.skip(1).skipType(2).skip(1);
    await call('/v3lockpb.Lock/Unlock', message().uint32(10).bytes(reply.bytes()));
  };
}

async function smaltiCycle(): Promise<LockCycle> {
  const smalti = await connectSmalti(`127.0.0.1:${port}`);
  return async (name) => (await smalti.lock(name).acquire()).release();
}

const lockAndUnlock = library === 'etcd' ? await etcdCycle() : await smaltiCycle();
serveLoads(true, (_, lane) => lockAndUnlock(`lock-${lane}`));
