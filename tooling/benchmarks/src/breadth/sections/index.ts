import type { AnySection } from '../section.ts';
import { BACKUP_SECTION } from './backups.ts';
import { HTTP_SECTION } from './http.ts';
import { REDIS_SECTION } from './redis.ts';
import { SERVICE_SECTION } from './service.ts';
import { SERVICE_CLIENT_SECTION } from './service-client.ts';
import { START_SECTION } from './start.ts';
import { CLIENT_SECTION, EMBEDDED_SECTION } from './typed-api.ts';

export const SECTIONS: readonly AnySection[] = [
  START_SECTION,
  EMBEDDED_SECTION,
  CLIENT_SECTION,
  HTTP_SECTION,
  REDIS_SECTION,
  SERVICE_SECTION,
  SERVICE_CLIENT_SECTION,
  BACKUP_SECTION,
];
