packages:
  - packages/*
  - apps/*
  - tooling/*

# A fresh clone needs no install command: the first script installs. What that says is no output of the script.
verifyDepsBeforeRun: install
useStderr: true
updateNotifier: false

# Commands find Vitest in the root, whose own manifest is also read by npm, and names only what npm needs.
publicHoistPattern:
  - vitest
  - "@vitest/coverage-v8"

# Their install scripts only check the binaries that optional dependencies bring.
allowBuilds:
  esbuild: false
  msgpackr-extract: false

saveExact: true
catalogMode: strict

catalog:
  "@aws-sdk/credential-provider-node": 3.973.8
  "@exodus/bytes": 1.16.0
  "@fastify/cookie": 11.1.6
  "@fastify/session": 11.2.2
  "@hono/node-server": 2.2.0
  "@noble/ciphers": 2.5.0
  "@noble/hashes": 2.5.1
  "@opentelemetry/api": 1.10.0
  "@opentelemetry/context-async-hooks": 3.2.0
  "@opentelemetry/core": 3.2.0
  "@opentelemetry/exporter-prometheus": 0.303.0
  "@opentelemetry/sdk-metrics": 3.2.0
  "@opentelemetry/sdk-trace": 3.2.0
  "@socket.io/redis-adapter": 8.3.0
  "@types/express": 5.0.6
  "@types/express-session": 1.19.0
  "@types/node": 26.6.13
  "@types/react": 19.3.5
  "@types/react-dom": 19.3.0
  "@types/ws": 8.18.2
  "@vitest/coverage-v8": 5.1.2
  aws4fetch: 1.0.20
  axe-core: 4.14.2
  bull: 4.16.5
  bullmq: 6.9.14
  cborg: 7.0.1
  commander: 15.1.0
  croner: 11.2.3
  dequal: 2.0.3
  esbuild: 0.28.2
  express: 5.3.0
  express-rate-limit: 8.7.6
  express-session: 1.19.0
  fast-check: 5.0.1
  fastify: 5.12.10
  fastify-session-11-1: npm:@fastify/session@11.1.3
  hono: 5.0.10
  ioredis: 6.2.0
  jose: 6.3.3
  jsdom: 31.3.0
  keyv: 6.3.0
  keyv-5: npm:keyv@5.6.0
  lua-redis-wasm: 1.5.0
  oxc-parser: 0.166.0
  pino: 10.4.0
  playwright-core: 1.66.1
  prom-client: 15.1.3
  protobufjs: 8.8.1
  protobufjs-cli: 2.7.1
  publint: 0.3.25
  rate-limit-redis: 6.0.2
  rate-limiter-flexible: 11.10.0
  react: 19.3.1
  react-dom: 19.3.1
  redis: 6.4.0
  redlock: 4.2.0
  rolldown: 1.6.0
  socket.io: 4.8.4
  socket.io-adapter: 2.5.9
  socket.io-client: 4.8.4
  sorted-btree: 2.1.0
  typescript: 7.1.2
  vitest: 5.1.2
  winston: 3.19.0
  ws: 8.23.4
  yaml: 2.9.1
  zod: 4.7.4

catalogs:
  # The site is made by a tool that needs the API of the compiler, which TypeScript 7 does not have.
  site:
    typedoc: 0.28.20
    typescript: 6.0.3
  # What a program may bring along: any of these versions.
  peers:
    "@aws-sdk/credential-provider-node": ^3.600.0
    "@opentelemetry/api": ^1.4.0
    express-session: ^1.17.0
    # A package manager also refuses to install beside another version of an optional peer.
    react: ^18.0.0 || ^19.0.0
    socket.io-adapter: ^2.5.5
  # The oldest versions that the ranges above and docs/reference/adapters.md accept, and what they need beside them.
  oldest:
    "@aws-sdk/credential-provider-node": 3.600.0
    "@fastify/session": 11.2.2
    "@opentelemetry/api": 1.4.0
    express-rate-limit: 7.4.0
    express-session: 1.17.0
    keyv: 6.1.0
    keyv-5: npm:keyv@5.6.0
    react: 18.0.0
    react-dom: 18.0.0
    socket.io: 4.7.5
    socket.io-adapter: 2.5.5
