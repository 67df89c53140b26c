export { pageRoutes } from './dashboard-routes.ts';
