export * from '@smalti/adapters/socket.io';
