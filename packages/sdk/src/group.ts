/** Lets devices share spaces without any server: `@oxbow/sdk/group`. */
export type {
  PrimaryCode, PrimaryServer, PrimaryStore, ServeEvents, ServeOptions, SpaceRights,
} from './features/group/primary-code.js';
