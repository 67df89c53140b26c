/**
 * The image passes this module to `smalti node --config`. Flags and environment variables supply the other
 * settings.
 */
import { seatService } from './service.ts';

export default { machine: seatService };
