import { defineService, mapOf } from 'smalti';

export const wiki = defineService({
  name: 'example.com/wiki',
  state: { pages: mapOf<string>() },
  commands: { save: ({ pages }, title: string) => pages.set(title, 'text') },
  queries: { titles: ({ pages }) => [...pages.keys()].sort() },
});

export default { machine: wiki };
