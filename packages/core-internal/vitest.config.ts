export { default } from '@smalti/config/vitest';
