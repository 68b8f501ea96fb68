/**
 * `@oxbow/server/testing`: for the tests of an app. `testServer` starts a server with signed-in
 * devices, and `fuzz` searches for a history that breaks a rule. Both work with any test runner.
 */
export { testServer } from './test-server.js';
export type { TestServer, TestServerOptions } from './test-server.js';
export type { DeviceOptions, Devices, Users } from './users.js';
export { fuzz } from './fuzz.js';
export type { FuzzOptions, Generators } from './fuzz.js';
export { textEdits } from './text-edits.js';
export type { TextEdits, TextEditsOptions } from './text-edits.js';
export type { CommittedUpdate, Invariant, InvariantContext } from './history.js';
