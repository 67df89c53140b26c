export * from '@smalti/adapters/fastify-session';
