/** The text of each file of the dashboard, by name. The build generates this module with `embed-dashboard.js`. */
export declare const FILES: ReadonlyMap<string, string>;
