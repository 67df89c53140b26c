export * from '@smalti/adapters/express-session';
