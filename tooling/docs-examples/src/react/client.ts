// This file stands for the module in which a page connects to its service.
import { connectService } from 'smalti/client';
import type { boards } from './boards.ts';

const addresses = (await (await fetch('/nodes')).json()) as string[];
export const client = await connectService<typeof boards>(addresses);
