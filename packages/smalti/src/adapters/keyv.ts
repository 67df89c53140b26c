export * from '@smalti/adapters/keyv';
