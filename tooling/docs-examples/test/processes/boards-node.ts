// One node of next-js.thorough.test.ts. It sends each of its roles to the test.
import { silentLogger } from '@smalti/core';
import { openSmalti, type SmaltiOptions } from 'smalti';
import { boards } from '../../src/react/boards.ts';

process.on('disconnect', () => process.exit());
const options: Pick<SmaltiOptions, 'data'> = JSON.parse(String(process.argv[2]));
const member = await openSmalti({ ...options, machine: boards, logger: silentLogger });
for await (const role of member.group.when.roles()) process.send?.(role);
