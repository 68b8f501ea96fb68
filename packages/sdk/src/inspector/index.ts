/** `@oxbow/sdk/inspector`. Load it only when somebody opens the inspector. */
export { inspect } from './data/inspector.js';
export type { Inspected, Inspector } from './data/inspector.js';
export type { ConnectionView, StoredSpaceView, StoreView } from '../features/tabs/leader-tab-view.js';
export type { SpaceFacts } from '../replica/health.js';
export type { FileView } from './data/files.js';
export type { PeersView, PeerView } from './data/peers.js';
export type { QueryPartView, QueryView } from './data/queries.js';
export type { FieldTurn, FoundRows, RowPair, RowSearch } from './data/rows.js';
export type { Meeting, RebaseStep, RunView, Writer } from './data/steps.js';
export type { Amount, StorageView, StoreContents } from './data/storage-view.js';
export type {
  EntryView, PastRow, RowChangeView, RowsThen, RowsThenSearch, RowThen,
} from './data/travel.js';
export type { UpdateView } from './data/updates.js';
export { showInspector } from './panel/panel.js';
export type { Panel, PanelOptions } from './panel/panel.js';
export type { SeenPresence } from '../api/inspection.js';
export type { ReadWords } from './data/key-words.js';
