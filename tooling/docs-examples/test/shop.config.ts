import { shop } from '../src/sqlite/shop.ts';

export default { machine: shop, paging: true };
