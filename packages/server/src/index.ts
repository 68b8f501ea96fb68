/**
 * `@oxbow/server`: the node that replicas sync to, for programs that run it themselves. The command
 * `oxbow serve` does the same from a shell.
 */
export { createServer } from './host/create-server.js';
export { isWebSocketUpgrade } from './admin/websocket-upgrade.js';
export type { FilesOptions, OxbowServer, ServerOptions } from './host/server-options.js';
export type { S3Options } from './drivers/files/s3-options.js';
export type { EngineOptions } from './engine/postgres/operating/options.js';
export { createDatabasePool } from './engine/postgres/sql/pool.js';
export type { DatabaseClient, DatabasePool } from './engine/postgres/sql/pool.js';
export type { AuthOptions, KeyOptions, TokenRules } from './drivers/tokens/auth.js';
export type { Authorize, Authorized } from './drivers/tokens/authorize.js';
export type { Backend, BackendContext } from './drivers/tokens/backend-token.js';
export { createLogger, silentLogger } from './drivers/process/log.js';
export type { Logger, LoggerOptions } from './drivers/process/log.js';
export type { Claims, LogLevel } from './clients/outputs.js';
export type { NodeLimits } from './clients/limits.js';
export { OxbowError } from '@oxbow/sdk/internal';
export type { Secret, Secrets } from './host/secrets.js';
export type { ClusterNodeOptions, ClusterOptions } from './engine/embedded/cluster-options.js';
export type { NodeLabels } from './cluster/node-labels.js';
