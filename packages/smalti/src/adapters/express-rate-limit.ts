export * from '@smalti/adapters/express-rate-limit';
