// biome-ignore-all lint/correctness/noUndeclaredDependencies: the program runs in a project in which the packages are installed
/** Uses each adapter with the installed package and with its framework. Prints `works`, or fails. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import fastifyCookie from '@fastify/cookie';
import fastifySession from '@fastify/session';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import Fastify from 'fastify';
import Keyv from 'keyv';
import { connectSmalti, openSmalti } from 'smalti';
import { SmaltiRateLimitStore } from 'smalti/adapters/express-rate-limit';
import { SmaltiSessionStore } from 'smalti/adapters/express-session';
import { SmaltiSessionStore as FastifySessionStore } from 'smalti/adapters/fastify-session';
import { SmaltiKeyvStore } from 'smalti/adapters/keyv';
import { createAdapter } from 'smalti/adapters/socket.io';
import { Server } from 'socket.io';

const secret = 'a secret of at least thirty-two characters';
const member = await openSmalti({ inMemory: true, http: '127.0.0.1:0', logger: { error: console.error } });
const client = await connectSmalti(member.servers.http as string);

await new Keyv(new SmaltiKeyvStore(client)).set('name', 'Ada');
assert.equal(await new Keyv(new SmaltiKeyvStore(member)).get('name'), 'Ada');

const app = express().use(
  rateLimit({ store: new SmaltiRateLimitStore(client, { name: 'all' }), limit: 1 }),
  session({ store: new SmaltiSessionStore(client), secret, resave: false, saveUninitialized: true }),
);
const server = createServer(app.get('/', (_request, response) => response.send('hello')));
await once(server.listen(0, '127.0.0.1'), 'listening');
const get = async () => (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)).text();
assert.equal(await get(), 'hello');
assert.match(await get(), /Too many requests/);

const fastify = Fastify();
await fastify.register(fastifyCookie);
await fastify.register(fastifySession, {
  store: new FastifySessionStore(member),
  secret,
  cookie: { secure: false },
});
await fastify.get('/', () => 'hello').inject('/');
assert.equal(await member.map('sessions').size(), 2);

const asked = new Server(server, { adapter: createAdapter(member) });
asked.on('name', (answer) => answer('Ada'));
await asked.fetchSockets();
const asking = new Server(createServer(), { adapter: createAdapter(client) });
assert.deepEqual(await asking.serverSideEmitWithAck('name'), ['Ada']);

await Promise.all([asking.close(), asked.close()]);
await client.close();
await member.close();
console.log('works');
