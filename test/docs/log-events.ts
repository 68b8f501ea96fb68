/**
 * What each event of the server's log means. `npm run docs` writes docs/log-events.md from this
 * table. An event that is named like an error code takes its meaning from error-codes.ts, unless it
 * is here. Markdown, with links relative to docs/.
 */
export const logEvents: Readonly<Record<string, string>> = {
  // Starting and stopping.
  'http-listening': 'The port is open and answers health checks. Clients are not served yet.',
  'listening': 'The server has started, and serves clients at `url`.',
  'database-awaited': 'With `--engine`: the node cannot use its database yet, and waits. `message` has cause and cure.',
  'database-opened': 'With `--engine`: the node has found its database, and listens for other nodes at `peerAddress`.',
  'insecure': 'The server accepts tokens in a way that is not safe in production. `warning` says how.',
  'stopped': 'The server has closed everything.',
  'drain-timeout': 'The server stops, and could not complete all accepted updates in time. Their authors send them again.',
  'node-failed': 'A group cannot go on, because of the error `code`.',
  'start-anew-failed': 'The node tried to start again without its damaged data, and could not. It ends.',
  'http-accept-failed': 'The port for clients could not accept a connection, usually because no file descriptors are left.',
  'process-started': 'With `--processes`: a process was started, with this `pid`.',
  'process-removed': 'With `--processes`: a process has left the cluster of this machine, and its folder was cleared.',
  'process-order': 'With `--processes`: the answer to an order that adds or removes a process.',

  // Clients and operators.
  'client-connected': 'A client was let in. The line names its user and address.',
  'link-ended': 'The connection of a client has ended, with this `code`.',
  'reauthorized': 'The connections of a user were checked again. `unanswered` names the nodes that did not confirm it.',
  'names-not-read': 'The store could not be read for `replica.spaces`. The client asks again.',
  'rights-changed': 'A user came back with other rights than before.',
  'space-forbidden': 'A client asked for a space to which it has no right. Repeats are logged as one `count` when the link ends.',
  'access-ended': "The app's `access` gives a client no right to a space, or no longer. Repeats are logged as one `count` when the link ends.",
  'access-failed': "The app's `access` has failed for a space, for this `reason`. It is logged again only after another reason.",
  'presence-refused': 'A client was left out of the presence of a space, with this `code`. Repeats are logged as one `count` when the link ends.',
  'update-refused': 'An update was refused with this `code`. Repeats are logged as one `count` when the link ends.',
  'client-refused': 'The exchange of a space with a client has failed with this `code`. Repeats are logged as one `count` when the link ends.',
  'carried-refused': 'A client brought updates of its [peers](peers.md) that the server does not accept.',
  'client-url-invalid': 'Clients cannot be sent to the leader, because its `--client-url` is not valid.',
  'operator-request': 'An operator gave an order or took a backup.',
  'audit-log-works': 'After `audit-log-failed`: the audit log is written again.',
  'keys-loaded': 'The file with the keys for tokens has changed, and was read again.',
  'keys-old': 'The keys for tokens could not be fetched again from `url`. The old keys stay in use.',
  'peers-loaded': 'The file of `--peers` has changed, and was read again.',
  'peers-unusable': 'The file of `--peers` has changed, and cannot be used. The old one stays in use.',

  // Spaces.
  'space-closed': 'The largest open space was closed, because memory is short. Its clients try again later.',
  'space-deleted': 'An operator has deleted the space.',
  'history-forgotten': 'An operator has erased everything that was deleted or overwritten in the space.',
  'space-migrated': 'The rows of the space were converted to this `version` of the app.',
  'row-not-migrated': 'A `migrate` step has failed for a row, which stays as it was. Correct the step.',
  'report-too-slow': 'The `map` of this `report` was stopped in this `space`, because it ran for too long.',
  'past-not-read': 'A read of the past has failed in the store.',
  'proposal-refused': 'The log did not take a batch, usually because another node leads now. Clients connect again and repeat their updates.',

  // The disk.
  'disk-roomy': 'After `disk-low`: there is [enough room](monitoring.md#disk-space) again.',
  'disk-unreadable': 'The free room on the disk cannot be measured, so there is no warning before it is full.',
  'size-not-measured': 'The size of the past or of the schema could not be measured. Its metric is NaN until the next try.',
  'disk-silent': "The leader's disk did not answer for two seconds, so another node takes over. Check that disk.",
  'state-in-doubt': 'The last run did not end cleanly, so the whole state is checked. Until then the node votes, but does not lead.',
  'state-proven': 'After `state-in-doubt`: the state is whole.',
  'state-thread-missing': 'The thread that writes the state cannot start, so the main thread does its work and the node is slower. If you bundle the server, also bundle `dist/store/lmdb/state-worker.js`, as `state-worker.js` in the same folder.',
  'state-damaged': 'A part of the state cannot be read. If other nodes have the data, this node gets it from them.',
  'purge-begins': 'After an erasure, the node writes its state anew and drops its old log files.',
  'purged': 'After `purge-begins`: the erased data is gone from this disk.',
  'purge-failed': 'The erased data could not be removed from this disk yet. The node tries again.',

  // Links between nodes.
  'peer-linked': 'The link to the node `peer` is open.',
  'peer-cut': 'The link to the node `peer` has ended. The node connects again.',
  'peer-dial-failed': 'The node `peer` cannot be reached. The level is `warn` if waiting will not help.',
  'peer-refused': 'This node has refused a connection on its port for other nodes. `code` says why.',
  'peer-relayed': 'The link to the node `peer` is broken, and `via` [relays](cluster.md#when-the-network-splits).',
  'peer-accept-failed': 'The port for other nodes could not accept a connection, usually because no file descriptors are left.',
  'peer-certificates-loaded': 'The certificates for links between nodes were read again.',
  'peer-certificates-unusable': 'The new certificates cannot be used. The old ones stay in use.',
  'peer-certificate-ends': "This node's certificate ends within 30 days. Replace its file.",

  // The built-in cluster.
  'cluster-founded': 'This node has founded the cluster, with these `voters`.',
  'cluster-joined': 'This node has become a member of the cluster.',
  'cluster-change': 'The leader proposes other `voters` and `learners`.',
  'cluster-change-failed': 'A change of the members that the cluster began by itself has failed. It tries again.',
  'leadership': 'This node leads now, or has learned that another node or none does.',
  'no-leader': 'The node has known no leader for 5 s. Start the nodes that are down.',
  'leader-back': 'After `no-leader`: the node knows a leader again.',
  'leader-unreachable': 'Clients [cannot reach the leader](cluster.md#when-the-network-splits). Check its proxy and its `--client-url`.',
  'quorum-lost': 'The leader no longer hears a majority, and steps down.',
  'transfer-failed': 'The node `to` was asked to lead, and did not take over in time.',
  'unsound-message': 'A Paxos message of the node `from` contradicts the protocol, and was ignored.',

  // Copies of the state.
  'fetch-state': 'The other nodes have deleted log entries that this node lacks, so it needs a copy of the state.',
  'state-fetch': 'This node begins to copy the state of the node `from`.',
  'state-replaced': 'The copy of the state is complete and checked, and has replaced the old state.',
  'state-fetched': 'Copying the state has ended. The level is `warn` if it has failed, and `why` gives the reason.',
  'state-chunk-damaged': 'A part of the copy arrived with a wrong checksum, and is fetched again.',
  'state-refused': 'The node `from` does not send its state now. `code` says why.',
  'state-not-taken': 'The copy of the state could not be stored.',
  'state-offer-failed': 'This node could not read its state for another node.',
  'state-reader-silent': 'The node `to` has stopped answering while it copied the state. The copy is given up.',
  'state-reader-stuck': 'The node `to` makes no progress with its copy of the state. The copy is given up.',
  'state-frame-unreadable': 'A message about the state from the node `from` cannot be read, and was ignored.',
  'log-no-longer-held': 'The log grew too large while another node copied the state. That node may have to copy it again.',
  'state-checked': 'All members have compared their states.',

  // Partitions.
  'partitions-made': 'This node creates the map of the partitions.',
  'partitions-started': 'This node has started its partitions.',
  'partition-left': 'The partition `group` has moved to other nodes, or was merged into another group. This node deletes its copy.',
  'partitions-leave': 'A regrouping closes the spaces of its partitions, so that their groups can be sealed.',
  'partitions-stay': 'A group of a regrouping was not sealed in time. Its spaces are served again until the next try.',
  'regrouping-started': 'The map has the intention to make a new group from partitions of others.',
  'group-prepared': 'This node has an early copy of the spaces of a new group.',
  'source-sealed': 'This node leads a group that gives partitions away, and writes the seal into its log.',
  'group-named': 'All groups of a regrouping are sealed, and the map gives their partitions to the new group.',
  'group-copied': 'This node has the complete copy of a new group, and starts its member.',
  'regrouping-ended': 'The new group has a leader. With `isCancelled`, one of its nodes has left the cluster, and nothing has changed.',
  'spaces-not-moved': 'Spaces could not be copied into their new group. The node tries again.',
  'old-copies-deleted': 'A group deletes its copies of spaces that a regrouping has given to another one.',

  // Nodes on PostgreSQL.
  'term-begun': 'The node has got a new fence in the database, and takes its share of the partitions.',
  'term-ended': 'The node has lost its fence, and joins again. `why` is `taken-over`, `new-timeline` or `commits-lost`.',
  'taking-over': 'The other `node` has written nothing for 5 s. This node deletes its fence, and frees its partitions.',
  'history-renewed': 'The database may have lost commits, in a failover or a restore. A new history begins, and the authors of lost commits are told.',
  'settings-changed': 'This node was started with another `--together` or `--history` than the others, which now follow it.',
  'settings-differ': 'This node follows the `--together` and `--history` that another node has stored. Give all nodes the same.',
  'database-trouble': 'A statement has failed with this `code`, and is tried again. The same code is logged at most every 10 s.',
  'database-back': 'After `database-trouble`: the node can write again.',
  'loan-lost': 'A batch has failed, because another node had taken back a space that it had lent. Clients send their updates again.',

  // Files.
  'chunk-damaged': 'A stored piece of a file does not fit its hash. It was not served, and counts as missing.',
  'file-lost': 'No node has a right copy of a piece of this file. A device that has the file uploads it again.',
  'file-fetched': 'This node has fetched pieces of a file that it lacked from other nodes.',
  'file-not-fetched': 'This node lacks pieces of a file, and could not fetch or store them. It tries again.',
  'files-failed': 'The store of files has failed. `message` says why. This is logged once a minute at most.',
  'files-not-collected': 'Files that no row names could not be deleted now. The next round tries again.',

  // Time.
  'clock-bound': 'After `clock-unbound`: timestamps are in the right order again.',
  'date-right': 'After `date-wrong` or `clock-offset`: the clocks agree again.',
  'time-reset': 'Timestamps have gone back, because the server has left a wrong date.',
};
