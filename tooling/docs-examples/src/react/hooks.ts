'use client';
import { createHooks } from 'smalti/react';
import type { boards } from './boards.ts';

export const { SmaltiProvider, useList } = createHooks<typeof boards>();
