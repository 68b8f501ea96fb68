/**
 * Every error code: what it means and what to do about it. `npm run docs` writes docs/errors.md
 * from this table.
 */

export interface CodeGroup {
  readonly title: string;
  /** Says where the codes of this group appear. */
  readonly intro: string;
  /** For each code its meaning and its cure. Markdown, with links relative to docs/. */
  readonly codes: Readonly<Record<string, readonly [meaning: string, cure: string]>>;
}

export const errors: readonly CodeGroup[] = [
  {
    title: 'The definition of an app',
    intro: '`defineApp`, `table`, `openReplica` and `createServer` throw these codes. In development some are reported while mutations run.',
    codes: {
      'bad-app': [
        'The definition of the app is wrong, and the message says where. Or the value that was passed is not an app.',
        'Correct the definition. Pass what `defineApp` returned, not the module that exports it.',
      ],
      'bad-mutation': [
        'A `check` returned no verdict, `alternatives` returned no list, or one of the functions returned a promise.',
        'Make the function synchronous. Return `true`, `false` or `reject(…)` from a check.',
      ],
      'bad-rejection': [
        '`reject` was called without a code of 1 to 64 characters.',
        'Give it a code.',
      ],
      'schema-async': [
        'A schema returned a promise.',
        'Use a schema without asynchronous checks.',
      ],
      'mutation-not-deterministic': [
        'A mutation or a schema used the clock, the time zone, the locale, random numbers, timers or the network. `cause` shows where. Only reported [in development](app.md#the-same-result-everywhere).',
        'Use `tx.now`, `tx.id()`, `tx.random()`, the UTC functions of dates, and `<` for texts. Or pass the value in the arguments.',
      ],
      'mutation-failed': [
        'A mutation threw `cause`, so its update was rejected and changed nothing. Reported in development, once for each mutation and message.',
        'Correct the mutation.',
      ],
      'rejection-unused': [
        '`apply`, `merge` or `after` called `reject(…)` but did not return or throw the result, so the mutation succeeded. `cause` shows where. Reported in development.',
        'Write `return reject(…)`, and create a rejection only where you return it.',
      ],
      'schema-not-idempotent': [
        'The schema of a table changes or refuses a row that the schema itself produced. The next `update` of the row would damage it or be rejected. Reported in development.',
        "Transform values in the mutation's `args` or in `apply`. Let the schema of the row only check.",
      ],
      'inverse-missed-rows': [
        'An `inverse` asked for a row that exists, but that its mutation did not write, and took it for missing. The undo in `cause` may be wrong. Reported in development.',
        'Pass what the `inverse` needs of other rows in the arguments. List the written rows with `all()`.',
      ],
      'value-shared': [
        "The app tried to change a `Date`, `Map` or `Set` that belongs to a row, an argument or a live query. Development only: in production the change silently damages the replica's data.",
        'Change a copy, such as `new Date(row.due)`, and write it in a mutation.',
      ],
      'bad-migration': [
        'A `migrate` step threw, changed the key, or returned no valid row. The row stays as it was, and the server logs `row-not-migrated`. Or a read of the past needs a step that the app has dropped.',
        'Correct the step, or put it back. Repair the rows with a mutation.',
      ],
      'bad-inverse': [
        'The `inverse` of a mutation threw, or returned something that cannot be sent.',
        'Correct the `inverse`.',
      ],
    },
  },
  {
    title: 'Inside a mutation or a query',
    intro: 'The functions of `tx` throw these codes. If a mutation does not catch the error, its update is rejected with `mutation-failed`.',
    codes: {
      'bad-key': [
        'A key or an indexed field is `NaN`, an invalid date, undefined or an object, or it is longer than 400 characters. Or a row has more than 2,000 entries in one index.',
        'Use a string, number, boolean, null, date or bigint, and shorten it if necessary.',
      ],
      'bad-row': [
        "A row is not a plain object, does not fit the table's schema, or `update` would change its key.",
        'Write a row that fits. To change a key, delete the row and put a new one.',
      ],
      'row-missing': [
        '`update` or `across.spaceOf` found no row with this key.',
        'Use `put`, or check with `has` first.',
      ],
      'bad-query': [
        'A scan names an index that does not exist, has more parts than the index, or has a limit that is not a count. Or `search` is called on an index without `words`, or `startsWith` without a string.',
        'Use the indexes that the app declares.',
      ],
      'bad-value': [
        'A value cannot be sent: it is a function, a regular expression, an instance of a class, cyclic, nested too deeply, or has the property `__proto__`. The message names the field and the class.',
        'Use plain data, `Date`, `Map`, `Set` and `BigInt`. Send everything else as text.',
      ],
      'value-too-large': [
        'An argument or a row has more than 1 Mi characters.',
        'Split it over several rows.',
      ],
      'limit-exceeded': [
        'A query or a mutation did more work than [the limits](app.md#limits) allow. An update that does so is rejected with the same code on every device.',
        'Split the work over several updates. Find rows by an index instead of reading whole tables.',
      ],
      'tx-ended': [
        'The app used a `tx` after its mutation or query had ended.',
        'Read everything that you need while the function runs.',
      ],
      'tx-read-only': [
        'A query, a `check` or `authorize` tried to write.',
        'Write in `apply`, `merge` or `server.after`.',
      ],
      'tx-query': [
        'A query used `tx.now`, `tx.user`, `tx.id()` or `tx.random()`. Only updates have them.',
        'Pass the value into the query from outside.',
      ],
      'space-not-named': [
        'A mutation, `replica.read` or `replica.transact` used `tx.in(space)` for a space that it had not named.',
        "Return the space from the mutation's `spaces`, or name it in the call.",
      ],
      'mutate-in-query': [
        '`mutate` was called from within a query, a check or a mutation.',
        'Call it afterwards. Within a mutation, write through its `tx`.',
      ],
      'query-in-query': [
        '`query` or `live(…).get` was called from within a query, a check or a mutation. The outer query could not follow changes of what the inner one reads.',
        'Use the `tx` of the outer function. Read two spaces one after the other.',
      ],
    },
  },
  {
    title: 'Calls of a replica or a space',
    intro: '`mutate`, `receipt.undo`, `conflict.retry`, `live`, `replica.open` and `replica.close` throw these codes or reject with them.',
    codes: {
      'bad-argument': [
        'A call of the SDK got an argument of the wrong type, such as one name where `replica.read` takes a list of names. Nothing was done.',
        'Write the call as the message shows it.',
      ],
      'args-invalid': [
        'The arguments do not fit the schema of the mutation or report. Nothing was written.',
        'Pass arguments that fit. The message lists what does not.',
      ],
      'args-too-large': [
        'The arguments are longer than 1 Mi characters as text, or those of a report longer than 64 Ki.',
        'Split them over several updates.',
      ],
      'mutation-unknown': [
        'The app has no mutation of this name, or has only an older version of the mutation that is to be undone or retried.',
        'Check the name, or load the newer app.',
      ],
      'mutation-outdated': [
        'The update to undo or retry was made by a version of the mutation that has no `upgrade` step any more.',
        'Keep the step, or write a new update.',
      ],
      'too-many-pending': [
        "500,000 of the replica's own updates in this space wait for the server.",
        'Connect to the server first.',
      ],
      'too-many-needed': [
        'The update depends on more than 256 waiting updates, usually because its mutation declares `ifNeededIsRefused`.',
        'Connect to the server first.',
      ],
      'undo-rejected': [
        'The update was rejected, so there is nothing to undo.',
        'Nothing.',
      ],
      'undo-unknown': [
        'The mutation declares no `inverse`, the update was undone before, it is not among the newest 1,024, or it came in a file. Or the `inverse` reads a space whose rows this device lacks.',
        'Declare an `inverse`, keep its spaces open, or write an update that has the opposite effect.',
      ],
      'conflict-unknown': [
        'This conflict was retried, accepted or dismissed before.',
        'Call `mutate` again.',
      ],
      'live-closed': [
        'The live query was closed, or its space or its `across` was.',
        'Open a new one.',
      ],
      'too-many-queries': [
        '10,000 live queries are open in the space.',
        'Close the queries that are no longer shown.',
      ],
      'update-rejected': [
        "The app's rules reject the mutation of a TanStack DB transaction for now. `cause` is the outcome. `isPersisted` rejects with this code.",
        'Tell the user. When the rejection is final, the update is in `conflicts`.',
      ],
      'bad-space': [
        'The name of the space does not consist of 1 to 128 printable ASCII characters without blanks.',
        'Use another name.',
      ],
      'too-many-spaces': [
        'The app has 256 spaces open, in all its tabs. Or a call such as `read` names more than 256, or has waited too long for other calls that use so many. A link carries 1,024.',
        'Call `space.close()` on spaces that are no longer used. Name fewer spaces in a call.',
      ],
      'space-open': [
        '`replica.forget` was called while the space is open in some tab, or while a call such as `read` uses it.',
        'Close the space in every tab first.',
      ],
      'space-unsynced': [
        '`replica.forget` was called while updates, files or conflicts wait in the space. With `peers()`, updates of others count, too. Nothing was deleted.',
        'Go online until the server has the updates and files, and accept or dismiss the conflicts.',
      ],
      'space-not-open': [
        'The space was closed before this call, or while it waited, or `across` has not opened it. Or `inspect()` was asked about a space that is not open in this replica.',
        'Open it first.',
      ],
      'replica-closed': [
        'The replica was closed before this call, or while it waited.',
        'Open it again with `openReplica`.',
      ],
      'close-unsaved': [
        'The disk did not save the last changes within 10 s, so `replica.close` gave up. They are lost unless they were sent.',
        "Free disk space. Wait for `until('saved')` before you close.",
      ],
      'listener-failed': [
        'A function that the app gave to `subscribe` threw. The other listeners were called. Or the live query that gives `across` its list threw, and the last list stays. Reported.',
        'Correct the function.',
      ],
      'conflicts-dropped': [
        '10,000 conflicts wait to be acknowledged, so the oldest was dropped. Reported.',
        'Show the list to the user, or dismiss conflicts that nobody will look at.',
      ],
      'updates-rolled-back': [
        'The server was restored from a backup that lacks some of your committed updates. The report counts those that this replica no longer has. The others are in `conflicts` as `rolled-back`.',
        'Look at the data, and write again what is missing.',
      ],
      'part-unavailable': [
        'A part of the SDK that is loaded on demand could not be fetched. Nothing was changed. Bundles, `exportUnsynced`, `importUnsynced`, `session().waitFor`, `replica.read`, `replica.transact` and the inspector need such parts. So does `openReplica` if the app has a mutation with `spaces`.',
        'Go online. Let the service worker cache all files of the app.',
      ],
      'presence-missing': [
        '`space.presence` or `usePresence` was used, but the app declares no `presence`.',
        'Give `defineApp` a schema as [`presence`](presence.md).',
      ],
      'presence-invalid': [
        'The value given to `presence.set` does not fit the schema of the app. The last value stays.',
        'Correct the value. The message names the field.',
      ],
      'presence-too-large': [
        '`presence.set` got more than 1,024 characters of JSON. It is also reported if a peer sends such a value, or if the values of one device in all its spaces exceed [what the server keeps](presence.md#limits).',
        'Put large data into a row, and show only its key. Close the spaces that the user does not look at.',
      ],
      'presence-flood': [
        'It is reported when a client or a peer sends presence values faster than the SDK does, or when the memory of a node for presence is full. The sender is left out for ten seconds. Its updates go on.',
        'None: the SDK tries again. If it lasts, the server\'s log names the user in `presence-refused`.',
      ],
    },
  },
  {
    title: 'Locks, jobs and feeds',
    intro: '`@oxbow/sdk/backend` throws these codes. Those of jobs and feeds go to `onReport`. Those of jobs also stand in `failedJobs`.',
    codes: {
      'coordination-missing': [
        'The app of the backend or of the server lacks the tables or mutations of `coordination`.',
        '[Add both](backends.md#an-example) to `defineApp`, and install that app on the server.',
      ],
      'backends-only': [
        'The server has rejected a mutation of `coordination`, because the token lacks the right `all` to the space.',
        'Give that [right](backends.md#rights) to your backends, and never to a browser.',
      ],
      'lock-lost': [
        'The lease of a lock has ended, because the process was frozen or no server answered in time. Another process may hold the lock.',
        'Call `lead` again; `work` and `feed` queue again by themselves. If it happens often, raise `leaseMs`.',
      ],
      'bad-job': [
        '`enqueue` got no kind of 1 to 64 characters, or an `at` that is no date.',
        'Correct the call.',
      ],
      'bad-schedule': [
        'A schedule has a wrong pattern, no known time zone, or no handler of its name.',
        'Correct the [schedule](backends.md#schedules).',
      ],
      'job-failed': [
        'The handler of a job threw `cause`. The job is tried again, unless that was its last attempt.',
        'Mend the cause. Then [`retry`](backends.md#when-a-job-fails) the jobs that were given up.',
      ],
      'report-unknown': [
        'The app of the caller or of the server has no report of this name.',
        'Add it to `reports` of [`defineApp`](reports.md#define-a-report), and install that app on the server.',
      ],
      'report-failed': [
        '`map` or `reduce` of a report has thrown, or has returned a promise. The message names the space.',
        'Correct the function.',
      ],
      'report-too-large': [
        'A report reads too many rows of one space, or has too large a result. The message says which [limit](reports.md#limits).',
        'Narrow `map` by an index, emit less, or cut the space into smaller ones.',
      ],
      'report-too-slow': [
        'The `map` of a report was stopped, because it ran for too long in one space. The message names the space.',
        'Look for an endless loop, or narrow `map` by an index.',
      ],
      'report-unavailable': [
        'A report has made no progress for `timeoutMs`: the caller is offline, a partition has no leader, or the servers cannot compare their clocks.',
        'Try again. `oxbow cluster doctor` names missing servers and wrong clocks.',
      ],
      'job-timeout': [
        'The handler of a job has not ended within `timeoutMs`. Its signal is aborted, and the attempt has failed.',
        'Pass the signal on to what the handler waits for, or raise `timeoutMs`.',
      ],
      'feed-failed': [
        'The handler of a [feed](feed.md) or its `onRestore` has thrown. `cause` has the error. It is called again, and other spaces go on.',
        'Mend the cause.',
      ],
      'feed-timeout': [
        'The handler of a feed or its `onRestore` has not returned within `timeoutMs`. Its signal is aborted, and it is called again.',
        'Pass the signal on to what the handler waits for, or raise `timeoutMs`.',
      ],
      'feed-unreadable': [
        'A feed cannot read a space, and tries again. Other spaces go on.',
        'Look up the code in the message.',
      ],
      'watch-ended': [
        'A client has asked for heads of spaces in a watch that the server has ended.',
        'Nothing. The SDK begins a new watch.',
      ],
      'job-unknown': [
        'The backend that works has no handler for the kind of a job. The attempt has failed.',
        'Add the handler to `work` in all backends.',
      ],
      'job-interrupted': [
        'The process ended or lost its lock during an attempt of a job. The job may have done its work.',
        'Look whether the job crashes or blocks its process. If it was given up, `retry` or `discard` it.',
      ],
      'job-not-failed': [
        'The server has rejected `retry` or `discard`, because the space has no failed job with this key. The call resolves with false.',
        'Take the key from `failedJobs`.',
      ],
    },
  },
  {
    title: 'The store of a replica',
    intro: '`openReplica` and `destroyStorage` reject with these codes. What happens later is reported, and is in `health.storage`.',
    codes: {
      'storage-missing': [
        '`openReplica` was called without `storage`.',
        'Pass `indexedDb(name)`, `memory()`, or `file(path)` from `@oxbow/sdk/node`.',
      ],
      'platform-unsupported': [
        'The browser or JavaScript runtime lacks a built-in that Oxbow needs, such as `crypto` or `Array.prototype.findLast`. The message names each one. The store was not touched.',
        'Use [a newer browser](browsers.md), or load a polyfill before Oxbow.',
      ],
      'store-unavailable': [
        'No store can be opened or deleted here. IndexedDB or Web Locks are blocked or missing, `lmdb` is not installed, or the folder cannot be written.',
        'Do what the message says: allow storage for the site, `npm install lmdb`, choose another folder, or use `memory()`.',
      ],
      'store-in-use': [
        'Another tab, worker, process or container has the store open. A page that the user returns to may find its store taken.',
        'In pages, add `tabs()` to `sync` in every tab. Elsewhere close the other program, or pass `{ waitForLock: true }`. To delete the store, close it everywhere.',
      ],
      'store-other-app': [
        'Another app wrote the store. Its updates would be rejected as unknown.',
        'Give each app its own store.',
      ],
      'store-other-user': [
        'The store belongs to another user, whose updates would be sent in the name of this one. Nothing was sent or changed.',
        'Sign in as that user, or open one store for each user.',
      ],
      'store-newer': [
        "A newer version of Oxbow wrote the store or the server's data.",
        'Reload the page, update `@oxbow/sdk`, or start the newer server.',
      ],
      'store-damaged': [
        'Records of the store cannot be read. A replica fetches committed data again. Updates that were never sent may be lost. `health.damage` has the details.',
        'Check the disk. If `openReplica` fails with this code, delete the store. For a server, see [a damaged state](cluster.md#a-damaged-state-without-other-nodes).',
      ],
      'store-full': [
        "The disk or the browser's quota is full. The write is repeated until there is space. After 10 s, updates are sent to the server without being saved. `add` of a file fails with this code.",
        'Free space. `usageBytes` and `quotaBytes` show how much there is.',
      ],
      'store-failed': [
        "The platform's storage failed repeatedly or does not answer: a write for 10 s, anything else for 30 s. On a server, also: the thread that writes the state has ended.",
        'Reload the page, or check the disk. On a server, the log still has everything that was acknowledged.',
      ],
      'store-lost': [
        'The browser deleted the store while it was open. The replica creates it again from memory, at most five times. Then it continues in memory.',
        'Nothing.',
      ],
      'store-evicted': [
        'The browser deleted the store. The message names the spaces whose unsent updates or files were lost with it. [Some browsers](browsers.md#how-they-differ) delete the traces, too.',
        'Tell the user. Call `keepStorage()`. Import a file of `exportUnsynced()` if there is one.',
      ],
      'store-deleted': [
        'Another tab called `destroyStorage`, for example when the user signed out. This replica has ended.',
        'Show the sign-in page, or open a new replica.',
      ],
      'store-closed': [
        'The store was used after it had been closed.',
        'Open it again.',
      ],
      'store-busy': [
        'Too many reads and writes wait for the store.',
        'Wait until some are done.',
      ],
      'store-key-too-long': [
        'A key in the store has more than 640 code units.',
        'Shorten the names that the key is made of.',
      ],
      'store-overtaken': [
        'Another tab took over the store while this one was paused. Unsaved updates go to that tab.',
        'Nothing.',
      ],
      'store-key-taken': [
        'A record exists that must not exist. The SDK detects `store-overtaken` this way.',
        'Nothing.',
      ],
      'tabs-unsupported': [
        '`tabs()` needs Web Locks, BroadcastChannel and a storage that can be shared. Old versions of Node and pages without HTTPS lack them.',
        'Use `indexedDb` on an HTTPS page or on localhost. Elsewhere leave `tabs()` out.',
      ],
      'peers-missing': [
        '`replica.peers` was used, but the replica syncs only through servers.',
        'Add `peers()` of `@oxbow/sdk/peers` to `sync`.',
      ],
      'peers-need-https': [
        'Browsers sign only on pages that were loaded over HTTPS, and `peers()` needs signatures.',
        'Serve the page over HTTPS. On localhost, plain HTTP is enough.',
      ],
      'peers-unsupported': [
        '`peers()` found no place for its keys, or the platform has no WebRTC.',
        'In the browser, use `indexedDb`, and turn WebRTC on. In Node, use `nodePeers`, and install the package `node-datachannel`.',
      ],
      'keys-unavailable': [
        'The platform cannot make, keep or use the key with which this replica signs.',
        'Peers need Chrome 137, Firefox 136 or Safari 17. Allow the page to store data, and leave private windows.',
      ],
      'peer-failed': [
        'Two devices could not connect, or the browser makes no more connections.',
        'Check that both are in the same network, and make a new invitation. If the message says so, load the page again.',
      ],
      'user-unknown': [
        '`handOver` was called, but this replica does not know the name of its user.',
        'Pass `user` to `openReplica`.',
      ],
      'not-asked': [
        '`vouch` was called for a device that has not asked for it, or only in spaces that are not open here.',
        'Call `handOver` on that device first, and open its spaces here.',
      ],
      'may-not-vouch': [
        'The device belongs to another user, and this user may vouch only for their own devices. Or this user may not write to the space.',
        'Hand the updates to a device of the same user. Or let the operator name this user in `vouchers`, and connect to the server once.',
      ],
      'no-address': [
        'The browser offers no address to which another device could connect.',
        'Connect the device to a network. If the network has no way to the internet, the page also needs the permission to use the microphone.',
      ],
      'invitation-invalid': [
        'The text is no invitation, or no answer to one. Or the primary of a group does not know the invitation.',
        'Scan or paste the text that the other device shows now.',
      ],
      'not-invited': [
        '`connect` was called without an invitation that the text could answer.',
        'Call `invite` first, and keep the page open until the answer has come.',
      ],
      'too-many-tabs': [
        '64 tabs of this browser profile have the store open.',
        'Close some of them.',
      ],
    },
  },
  {
    title: 'Groups without a server',
    intro: 'The methods of a [group](groups.md) throw these codes, and its `state.error` shows them.',
    codes: {
      'invitation-used': [
        'Another device has joined the group with this invitation.',
        'Ask the primary for a new one. If that device is unknown to you, remove its user first.',
      ],
      'invitation-ended': [
        'The invitation to the group is too old, a newer one has replaced it, or its user was removed.',
        'Ask the primary for a new one.',
      ],
      'group-other': [
        "The replica belongs to a group or a server already. Or the primary's storage has the data of an earlier group.",
        'Open another store for another group.',
      ],
      'group-not-primary': [
        'Only the primary can do that, and this device is not the primary, or no longer.',
        'Do it on the primary. `state.primary` names its user.',
      ],
      'group-removed': [
        'The primary has removed the user of this device.',
        'Ask the primary for a new invitation. The device keeps its rows and its waiting updates.',
      ],
      'primary-full': [
        'The disk of the primary is full, so nothing becomes final. Members go on as peers.',
        'Make room on that device. Commits then go on by themselves.',
      ],
      'deputy-unreachable': [
        'No device of that user is connected with the primary itself, or it did not get the key and all spaces in 30 s.',
        'Connect the two devices, and call `nameDeputy` again.',
      ],
      'not-deputy': [
        'This device is not the deputy, or no longer. Or it is taking over already.',
        'Call `takeOver` on the deputy. `state.deputy` names its user.',
      ],
      'primary-reached': [
        'The deputy does not take over, because a connected device still reaches the primary.',
        'Close the primary first, or go on with it.',
      ],
      'update-kept-in-part': [
        'A forced take-over has only a part of an update over several spaces, and cannot take it back, because the device no longer has the earlier rows.',
        'Check the data of the spaces that the message names, and correct it with a new update.',
      ],
      'deputy-behind': [
        'The deputy lacks a space, or commits that its peers cannot bring.',
        'Connect it with the primary once more, or accept the loss with `takeOver({ force: true })`.',
      ],
      'group-split': [
        'Devices of the group follow two views that do not fit together. Usually two primaries commit.',
        'Agree on the side that stays, and call `endSplit()` on its primary.',
      ],
      'view-forged': [
        "A connected device has sent a view that the group's key has not signed. It was ignored, and the connection has ended.",
        'Connect again. Remove that member if it happens again.',
      ],
      'primary-damaged': [
        "A record in the primary's database cannot be read.",
        'Let the deputy take over. All replicas still have their rows.',
      ],
      'group-exported': [
        'The primary has called `export()`, and commits nothing.',
        'Go on with the server, or call `resume()`.',
      ],
      'primary-lost': [
        "This device is the primary, but the store with the group's commits is gone.",
        'Let the deputy take over, or call `takeOver()` on this device. All replicas still have their rows.',
      ],
    },
  },
  {
    title: 'Why updates wait',
    intro: '`health.stalled` and `receipt.stalled` show these codes, and also those under [Refusals of the server](#refusals-of-the-server). Some are reported.',
    codes: {
      'offline': [
        'The app called `goOffline()`.',
        'Call `goOnline()`.',
      ],
      'not-connected': [
        'No server answers.',
        'Nothing. The SDK tries again by itself.',
      ],
      'no-progress': [
        'Nothing has moved for 30 s, although there is a connection, or several connections broke before any data arrived.',
        'Check the server. If connections keep breaking, look for a more stable network.',
      ],
      'space-left': [
        'The other side closed the space on this connection. The SDK asks for it again.',
        'Nothing.',
      ],
      'token-unavailable': [
        'The `token` function threw, rejected or returned something that is not a token, such as a web page. Reported once until it succeeds or fails in another way.',
        'Nothing while the user is offline. The function is called at each attempt.',
      ],
      'app-outdated': [
        'The server or the data has a newer version of the app. Rows are shown as they are, and updates are still sent. `undo` and reports are not possible until the new version is loaded.',
        'Reload the page to get the newer version.',
      ],
    },
  },
  {
    title: 'Connecting to a server',
    intro: '`server(…)`, `space.read`, `replica.transact` and `session().waitFor` throw these codes or reject with them.',
    codes: {
      'bad-server-url': [
        'The address is missing, for example because an environment variable is not set, or does not begin with `ws://`, `wss://`, `http://` or `https://`. Or there are more than 64 addresses.',
        "Pass the addresses of the server's nodes, such as `wss://sync.example/sync`. In a page a path is enough.",
      ],
      'no-websocket': [
        'There is no global `WebSocket`. Node has one since version 22.',
        'Import `server` from `@oxbow/sdk/node`.',
      ],
      'read-unavailable': [
        'No server confirmed in time how new the result of a read must be, or the data have not arrived. The message says why. A missing right is `forbidden` instead.',
        'Go online, wait longer, or use `query`, which shows what is on this device.',
      ],
      'list-unavailable': [
        '`replica.spaces` got no answer in time: the device is offline, the server is busy, or a partition has no leader, or one of an older version. The message says which.',
        'Try again. `replica.stored()` names the spaces on this device.',
      ],
      'server-outdated': [
        '`replica.spaces`, a file, a feed or a report needs a newer server. With `tabs()`, the tab that is connected to the server may also run an older build.',
        'Update the server, or reload the other tabs.',
      ],
      'history-off': [
        'A report needs the past, or `replica.read` or a command asked for it with `at`. The server keeps none, and a group without a server never does.',
        'Start the server with [`--history 30d`](server.md#the-past), or `limits.historyMs` of `createServer`. Give all nodes of a cluster the same.',
      ],
      'history-missing': [
        'The server does not know the past of a space up to this moment. The message says from when on it does.',
        'Read a later moment. If `--history` is too short, raise it.',
      ],
      'bad-moment': [
        'The `at` of `replica.read` or of a command is no valid date, or lies before 1970. A command also refuses the future.',
        "Pass a timestamp, a date, milliseconds since 1970, or `'now'`. For `--at`, see [its forms](cluster.md#a-backup-of-the-past).",
      ],
      'transact-unavailable': [
        'No server has answered `replica.transact` in time. Its work may still be done.',
        'Call it again with the same id: the work is done once. The message says if no server was asked at all.',
      ],
      'bad-transact-id': [
        '`replica.transact` was called without an id of 1 to 100 characters.',
        'Pass an id that names the work, such as `order-4711`.',
      ],
      'too-many-reads': [
        '10,000 calls of `space.read` wait.',
        'Wait for some of them first.',
      ],
      'session-behind': [
        'The replica did not receive in time what the session token names.',
        'Go online, or wait longer.',
      ],
      'bad-session-token': [
        'The text is not a session token.',
        'Use one from `session().token()`.',
      ],
    },
  },
  {
    title: 'Bundles and exported updates',
    intro: '`exportBundle`, `importBundle`, `writeBundle`, `readBundle`, `exportUnsynced` and `importUnsynced` reject with these codes.',
    codes: {
      'bad-bundle': [
        'The file is damaged, incomplete, or not a bundle. Nothing was imported.',
        'Export it again.',
      ],
      'bundle-gap': [
        'The bundle builds on commits or updates that this replica does not have, or the server was restored in between.',
        'Export a bundle from an older base, or connect to the server first.',
      ],
      'bundle-too-large': [
        'The export would be larger than a bundle may be.',
        'Pass a newer base.',
      ],
      'bundle-unavailable': [
        'The bundle needs all rows of the space, and they cannot be read at this moment. Or the disk has not saved the last updates for 30 s.',
        'Try again in a moment.',
      ],
      'bundle-other-space': [
        'The bundle belongs to another space.',
        'Open the space that the message names.',
      ],
      'bundle-other-user': [
        'Another user wrote the file.',
        'Sign in as the user who wrote it.',
      ],
      'bundle-other-app': [
        'Another app wrote the file.',
        'Import it in that app.',
      ],
      'updates-left-out': [
        'Reported: a colleague has carried updates of this user that a newer version of the app wrote. The rest of the file is imported.',
        'Update the app, and import the file again.',
      ],
    },
  },
  {
    title: 'Refusals of the server',
    intro: 'The server refuses a connection, a space or an update with these codes. Clients show them in `health.stalled` and `health.links`. Updates are kept and sent later, unless the table says otherwise.',
    codes: {
      'token-missing': [
        'The client sent no token.',
        'Pass `token` to `server(url, { token })`.',
      ],
      'token-invalid': [
        "The signature, issuer, audience, `sub` or `spaces` of the token is wrong, the user's name contains `*`, or the server's `authorize` function said no.",
        'Get another token. A `token` function is called again at least every half minute, so a new sign-in is noticed.',
      ],
      'token-expired': [
        'The token has expired.',
        'Pass `token` as a function. It is then called again.',
      ],
      'auth-unavailable': [
        'The server cannot fetch the keys that check tokens (`--jwks`), or its `authorize` function failed. The token may be good.',
        "Nothing: clients try again. The server's log has the cause under the same code.",
      ],
      'access-ended': [
        "The app's `access` gives the user no right to read the space, or no longer; or `reauthorize` has found that a right has ended. The device deletes the rows of the space, and keeps its own waiting updates.",
        'Ask a member for an invitation. The space then fills again by itself.',
      ],
      'access-granted': [
        "The app's `access` gives the user the right to read a space that it had refused, or `reauthorize` has found another right.",
        'Nothing: the replica opens the space again at once.',
      ],
      'access-failed': [
        "The app's `access` has thrown, has returned no right, or `from` names a space that may be in another group. Nothing is deleted on the device.",
        "Mend the rule: the server's log has the reason. The replica tries again by itself.",
      ],
      'forbidden': [
        'The token gives no right to read the space. Or it gives only the right to read, and this replica has never written there. `read` and `transact` reject with it after their timeout.',
        'Ask for the right: waiting updates are kept until then. Call `receipt.undo()` for those that are no longer wanted.',
      ],
      'update-waits': [
        'An update must follow an earlier one of its author in another space, which the server does not have yet. The message names that space.',
        'Usually nothing. If it stays, look at `health.stalled` of that space.',
      ],
      'app-unknown': [
        'The server runs another app.',
        'Use the address of a server of your app.',
      ],
      'app-newer': [
        'The client runs a newer version of the app than the server.',
        'Update the server first. Clients try again by themselves.',
      ],
      'migration-waits': [
        'The space must be migrated, and a node with an older app still runs. Updates wait.',
        'Finish [the update](upgrades.md#several-nodes), or go back.',
      ],
      'migration-stopped': [
        'A `migrate` step does not end, so the server has stopped it. The space stays closed, and updates wait.',
        'Deploy a corrected app. The log event `app-code-stopped` names the table.',
      ],
      'app-older': [
        'The rows of the space belong to a newer version of the app than the server runs. This happens during a rolling update.',
        'Update the server. Clients try again by themselves.',
      ],
      'update-newer': [
        "A newer version of the app than the server's wrote the update. It waits, and so do the updates behind it.",
        'Update the server first.',
      ],
      'protocol-version': [
        'Client and server have no version of the protocol in common.',
        'Update the side that the message names.',
      ],
      'server-starting': [
        'The server is still reading its log.',
        'Nothing. Clients try again by themselves.',
      ],
      'server-stopping': [
        'The server is shutting down.',
        'Nothing. Clients try again by themselves.',
      ],
      'not-leader': [
        'This node of the cluster does not take updates. If it knows the leader, it names it. With partitions: the node reaches no leader for this space.',
        'Nothing. The SDK connects to the leader, or tries the next address.',
      ],
      'server-busy': [
        'Too many spaces are open, they need too much memory, or too much work waits on the server. The client with the most open spaces loses one first.',
        'Nothing. Clients try again by themselves.',
      ],
      'too-many-links': [
        'The server has as many connections as it may have. The user with the most connections loses one first.',
        'Nothing: clients try again. To allow more, raise `linksMax`.',
      ],
      'too-many-replicas': [
        'So many replicas have written to the space that the server has no memory for more, or too many write at the same time.',
        'Keep the store: use `file(path)` instead of `memory()`. See [programs that open a replica at each run](server.md#programs-that-open-a-replica-at-each-run).',
      ],
      'user-quota-used': [
        'The user has written as much in this hour as the server allows. The updates are sent a little later.',
        'Nothing. The operator can raise the [quota](server.md#quotas).',
      ],
      'space-contended': [
        'The update uses spaces of several [partitions](partitions.md). For 10 s, others have changed their rows, or a partition did not answer. On PostgreSQL, also: a lent space is loaded again.',
        'Nothing: the update is sent again. If it stays, `oxbow cluster doctor` says which partition has no leader.',
      ],
      'space-too-large': [
        'The rows of the space need more memory than the server can give to one space. The message has both figures.',
        'Give Node [more memory](server.md#how-much-data).',
      ],
      'space-unreadable': [
        'The server cannot load the space. Its log says why.',
        "Repair the server's state, or restore a backup.",
      ],
      'space-deleted': [
        'An operator deleted the space. The client drops its rows, and unsent updates are rejected with the same code.',
        'Nothing. The space is empty and can be used again. An import into it needs `--into-deleted`.',
      ],
      'space-importing': [
        'An operator imports the space, or has stopped the import before its end. Updates wait.',
        'Nothing on the device. The operator lets `oxbow space import` finish, or runs it again.',
      ],
      'history-forgotten': [
        'An operator is erasing the history of the space. This takes a moment.',
        'Nothing. The client asks again.',
      ],
      'context-missing': [
        'An update builds on commits or updates that the server does not have, even after it asked seven times.',
        'Nothing: the update is accepted when the missing ones have arrived. If it stays, the client that sent it has lost data.',
      ],
      'context-ahead': [
        "The client has commits that the server lacks, because the server's disk was set back to an older state.",
        "Take a backup of the server's present state and restore it. This begins a new history, and clients adapt to it.",
      ],
      'history-ahead': [
        "When the client connected, it had commits that the server lacks, because the server's disk was set back to an older state.",
        "Take a backup of the server's present state and restore it. This begins a new history, and clients adapt to it.",
      ],
      'replica-cloned': [
        'Another program writes under the same replica id, because a browser profile or a data directory was copied, or a disk was set back.',
        'Nothing. As soon as the client knows which updates are committed, it sends the others once, under a new id.',
      ],
      'replica-not-yours': [
        'Another user has used this replica id.',
        'Open a store of your own.',
      ],
      'foreign-replica': [
        'The client sent updates of another replica that belong to another user, that differ from those the server knows, or whose id nothing proves.',
        'Let each replica send its own updates. Import files only as the user who wrote them. If a replica with `peers()` wrote the file, import it with `peers()`.',
      ],
      'superseded': [
        'The same replica has a newer connection.',
        'Nothing. If two programs share a replica id, give each its own store.',
      ],
      'hello-timeout': [
        'The client did not greet within 10 s, or its token could not be checked in that time. A full server waits less.',
        "Nothing: clients try again. If it happens often, look at the server's load.",
      ],
      'link-silent': [
        'The other side was silent for 90 s.',
        'Nothing. The SDK connects again.',
      ],
      'link-stalled': [
        'Data was sent and not acknowledged for 30 s.',
        'Nothing. The SDK connects again.',
      ],
      'internal-error': [
        'A bug of Oxbow was met on this connection. Other connections continue.',
        "Report the line in the server's log.",
      ],
    },
  },
  {
    title: 'Starting a server',
    intro: '`createServer`, `server.listen` and `oxbow serve` fail with these codes.',
    codes: {
      'config-invalid': [
        'An option, a limit, a key, a secret, [a file](server.md#files-that-you-write), or the answer of `authorize` cannot be used. The message says which.',
        'Correct it.',
      ],
      'package-missing': [
        'Files are to be kept in S3, and the optional package `@aws-sdk/client-s3` cannot be loaded.',
        'Install it where `@oxbow/server` is installed.',
      ],
      'app-not-found': [
        'There is no module at the path of `--app`.',
        'Give the path of a built module that exports what `defineApp` returned.',
      ],
      'app-invalid': [
        'The module of `--app` cannot be loaded, or exports no app.',
        'Export what `defineApp` returned. If Node does not understand `import` or `export`, run `npm pkg set type=module` in the project.',
      ],
      'rows-outdated': [
        'In [the dev loop](dev-loop.md): stored rows do not fit the changed schema or key of their table.',
        'Raise the app\'s `version` and add a [`migrate` step](upgrades.md), or delete the data folder.',
      ],
      'port-in-use': [
        'Another program uses the port.',
        'Stop it, or choose another port.',
      ],
      'listen-failed': [
        'The server cannot listen on this host or port.',
        'Check both.',
      ],
      'data-in-use': [
        'Another process uses the data directory. The message has its id. Or another restore is filling the schema.',
        'Stop it, or use another directory.',
      ],
      'data-other-app': [
        'The data directory belongs to another app, which the message names.',
        'Give each app its own directory (`--data`). If you renamed the app, delete `app.json` in the directory.',
      ],
      'data-unavailable': [
        'The data directory or a file in it cannot be created, read or written.',
        'Check that the disk is local, mounted and writable.',
      ],
      'store-older': [
        'An old version of the server wrote the state. This version cannot read it.',
        'Start with an empty data directory. Clients send what they have.',
      ],
      'store-foreign': [
        'The state belongs to another cluster than this node.',
        'Give the node its own data directory.',
      ],
      'log-unreadable': [
        'The files of the log cannot be listed or read.',
        'Repair the disk or the permissions.',
      ],
      'log-damaged': [
        'A record in the middle of the write-ahead log cannot be read. Nothing was changed.',
        'See [when a disk fails](cluster.md#when-a-disk-fails). A node in a cluster is filled again by the others.',
      ],
      'log-behind-state': [
        'The log ends before the state does: log files are missing.',
        'Put them back. Otherwise follow the steps for [a damaged state](cluster.md#a-damaged-state-without-other-nodes).',
      ],
      'state-behind-log': [
        'The log begins after the state ends, so the state cannot be rebuilt. The state was lost, or an older one was put in its place.',
        'Put the newer state back, or restore a backup into an empty data directory.',
      ],
      'log-newer': [
        'The log has an entry that only a newer version of the server can read. The state is unchanged.',
        'Install the version that the other nodes run, and start again.',
      ],
    },
  },
  {
    title: 'The PostgreSQL engine',
    intro: 'The last five codes pass: a running node tries again, and its clients wait. The others stop the node. No message has the password.',
    codes: {
      'database-url': [
        'The URL of the database is wrong. The message says in which part, but never quotes the URL.',
        'Write `postgres://USER:PASSWORD@HOST:PORT/DATABASE`. Percent-encode special characters of the password, or put it into `PGPASSWORD`.',
      ],
      'database-login': [
        'The database refuses the user or the password, or `pg_hba.conf` has no line for this node.',
        'Correct the URL or `pg_hba.conf`.',
      ],
      'database-tls': [
        "The database's certificate is not trusted or does not name the host, a file of the URL cannot be read, or only one side uses TLS.",
        'Check `sslmode`, and name the file of the authority with `sslrootcert=PATH`.',
      ],
      'database-missing': [
        'The server has no database of this name.',
        'Correct the URL, or run `CREATE DATABASE`.',
      ],
      'database-privilege': [
        'The user may not connect, create the schema, or use its tables.',
        'Grant `CONNECT` and `CREATE` on the database, or run `CREATE SCHEMA oxbow AUTHORIZATION user`.',
      ],
      'database-unsuitable': [
        'The encoding of the database is not UTF8, or `synchronous_commit` is off.',
        "Create a database with `ENCODING 'UTF8'`, or run `ALTER ROLE user SET synchronous_commit = on`.",
      ],
      'database-schema-missing': [
        'The schema or one of its tables is missing.',
        'Check the database and `?schema=` in the URL. If the schema was dropped, restore a backup.',
      ],
      'database-schema-foreign': [
        "The schema has tables that are not Oxbow's.",
        'Name another schema with `?schema=NAME` in the URL.',
      ],
      'database-schema-unfinished': [
        'A restore into the schema has not finished.',
        'Wait for the restore. If it has failed, restore again.',
      ],
      'database-layout-newer': [
        'A newer version of the server has written the schema.',
        'Install the version that the other nodes run.',
      ],
      'view-in-the-way': [
        '`oxbow engine views --apply` cannot replace a view: its columns have changed, other objects depend on it, or a table has its name.',
        'Give `--drop-first` or `--into`, as the message says.',
      ],
      'database-failed': [
        'The database refused a statement for another reason. The message has its words and the SQLSTATE.',
        "Look at the database's log, and run `oxbow engine check`.",
      ],
      'database-away': [
        'The database cannot be reached, has closed the connection, or has not answered for 10 s. Or a connection has reached a second primary.',
        'Start the database, or mend the network. Stop an old primary.',
      ],
      'database-standby': [
        'The database is a standby or read-only.',
        'Name the primary in the URL, or all members: `postgres://USER@A,B,C/DATABASE`.',
      ],
      'database-full': [
        'The disk of the database is full.',
        'Give it more space.',
      ],
      'database-connections': [
        'The database allows no more connections. Each node needs up to 4, and one for files.',
        'Raise `max_connections` or the limit of the user, or use PgBouncer.',
      ],
      'database-busy': [
        'A statement waited too long for a lock, was cancelled, conflicted twice, or found no memory.',
        'If this lasts, look for long transactions and locks in the database.',
      ],
    },
  },
  {
    title: 'A running server',
    intro: 'The server stops with the first five codes. The others are lines in its log, or labels in its metrics.',
    codes: {
      'disk-full': [
        'The disk or the quota is full, so nothing more can be acknowledged.',
        'Free space, and start again. All acknowledged commits are safe.',
      ],
      'log-failed': [
        'The log could not be written.',
        'Repair the disk, and start again. All acknowledged commits are safe.',
      ],
      'server-failed': [
        'The server met an error that it cannot survive. Connections end with this code.',
        'Look at its log. All acknowledged commits are safe.',
      ],
      'state-diverged': [
        'The state of this node differs from that of the majority. The node sets it aside and is filled again.',
        'Check memory and disk of the machine. Report it with the log lines of all nodes.',
      ],
      'removed': [
        'The data directory no longer belongs to a member of the cluster. The node was removed, or continues on another disk.',
        'If it continues on another disk, start it there. Otherwise give it an empty directory and add it again.',
      ],
      'disk-low': [
        'The disk of the data directory is filling up. When it is full, the server stops.',
        'Free space. The message says what takes most of it.',
      ],
      'disk-almost-full': [
        'Very little space is left on the disk of the data directory.',
        'Free space now. The message says what takes most of it.',
      ],
      'space-nearly-full': [
        'An open space has reached four fifths of the memory that one space may take. Also a finding of `oxbow cluster doctor`.',
        'Delete rows that are not needed, or give Node [more memory](server.md#how-much-data).',
      ],
      'data-closed-to-others': [
        "All users of the machine could read the data directory. Now only the server's user can.",
        'Nothing. You can [let a group read it](server.md#who-may-read-the-data).',
      ],
      'data-open-to-others': [
        "All users of the machine can read the data directory, and it belongs to another user than the server's.",
        "Give the directory to the server's user (`chown -R`).",
      ],
      'open-files-low': [
        'The process may open too few files for 4,000 clients.',
        'Raise `LimitNOFILE=` or `ulimit -n`.',
      ],
      'process-ended': [
        'One of the processes of `--processes` has ended. It is started again. The line says why it ended.',
        'If it ends again and again, look up the `code` of the line.',
      ],
      'audit-log-failed': [
        'Lines of the audit log were lost.',
        'Free space on its disk.',
      ],
      'keys-unusable': [
        'A key set cannot be read, or it has keys whose tokens are always refused.',
        'Do what the log line says.',
      ],
      'clock-suspect': [
        'A client returned with a new token that had already expired.',
        'Compare the clocks of the server and of the machine that issues tokens.',
      ],
      'operator-refused': [
        "Somebody opened an operator's page without the admin token.",
        'If it was you, send the token. Otherwise close the port to strangers.',
      ],
      'callback-failed': [
        "The app's code started a callback within a mutation, and it failed after the mutation had ended.",
        "Catch errors there: `try` in a callback, `on('error', …)` on a connection.",
      ],
      'promise-rejected': [
        "The app's code started a promise within a mutation, and it failed after the mutation had ended.",
        'Catch errors there: `.catch(…)`.',
      ],
      'client-refused': [
        'The client ended the connection or left a space. The log line has the code that the client gave.',
        'Look that code up.',
      ],
      'link-closed': [
        'The other side or the network ended the connection. In metrics.',
        'Nothing.',
      ],
    },
  },
  {
    title: 'Answers to requests',
    intro: 'The server answers HTTP requests and WebSocket handshakes with these codes.',
    codes: {
      'bad-request': [
        '400: the request is not valid HTTP or no route for files, or a WebSocket was opened without the subprotocol `oxbow`.',
        'Use the address that the server prints.',
      ],
      'not-found': [
        '404: there is nothing at this path. Clients connect to `/sync`.',
        'Use the address that the server prints.',
      ],
      'method-not-allowed': [
        '405: the address does not take this method.',
        'Use GET.',
      ],
      'upgrade-required': [
        '426: a plain request came to `/sync`.',
        'Connect to `/sync` with a WebSocket.',
      ],
      'origin-refused': [
        "403: the page's origin is not allowed. With `--dev-auth` and without `--origin`, only pages of this machine may connect.",
        'Add the origin with `--origin`.',
      ],
      'admin-unauthorized': [
        '401: the admin token is missing or wrong.',
        'Give `--cluster-secret-file` or `--admin-token-file`.',
      ],
      'admin-disabled': [
        '403: the node has no admin token.',
        'Start it with `--admin-token-file` or a cluster secret. With certificates, only the former works.',
      ],
    },
  },
  {
    title: 'Files on a device',
    intro: 'The calls of [`@oxbow/sdk/files`](files.md) also fail with the codes of the store, and with those of the next group.',
    codes: {
      'file-unreadable': [
        '`add` could not read the content. The file may have been changed or deleted since the user chose it.',
        'Let the user choose it again.',
      ],
      'file-damaged': [
        'Reported: the device has lost bytes of a file that the server does not have. The message names the space and the id.',
        'Add the file again. It gets the same id, so the rows need no change.',
      ],
      'upload-cancelled': [
        '`stored` waited for a file whose upload the app has [cancelled](files.md#cancel-an-upload).',
        'Nothing, or add the file again.',
      ],
      'files-left-out': [
        'Reported: `exportUnsynced` has only the updates, and some files are unsynced.',
        'Save these files with `blob()`, and add them on the other device.',
      ],
    },
  },
  {
    title: 'Requests for files',
    intro: 'The [routes for files](files-server.md) answer with these codes, and with `forbidden`, `not-leader`, `server-busy` and `nodes-outdated`. A device keeps a file until the server has it.',
    codes: {
      'files-store-foreign': [
        'From `doctor`: the S3 store belongs to another cluster, as after a restore. This one only reads files.',
        'If this cluster replaces the other one, run [`oxbow files adopt`](files-server.md#who-owns-the-bucket).',
      ],
      'file-too-large': [
        '413: the file is larger than `files.bytesMax` of the app. `add` throws this at once.',
        'Make the file smaller, or raise the limit.',
      ],
      'file-hash-wrong': [
        '422: the bytes of a chunk or a list do not fit the id of the file. They were not kept. A device also gives this code for wrong bytes that it has fetched.',
        'Nothing, if it happens once. Otherwise look for a proxy that changes bodies, or add the file again.',
      ],
      'file-missing': [
        '404: the server does not have the file or this chunk. It has not arrived yet, or was deleted or lost.',
        'Wait until the file is `stored`. A device that has it uploads it when it is online.',
      ],
      'files-quota-used': [
        '507: the space has as many files, or as many bytes in files, as [the limits](files-server.md#limits) allow. Or the user has uploaded as much lately.',
        'Raise `--files-quota`, `--files-per-space` or `--user-files-mb`, or add room. Files that no row names count until they are deleted.',
      ],
      'files-disk-full': [
        '507: the server keeps the rest of its disk for the log, or the files in the database have used their room. Updates go on.',
        'Free some room, use a larger disk, or raise `--files-in-database`. Uploads then go on by themselves.',
      ],
      'files-unavailable': [
        '503: the server cannot reach its store of files or enough copies, or may not change its S3 store. Updates go on. A device also gives this code if it cannot reach the server.',
        'Run `oxbow cluster doctor`, or look for `files-failed` in the log. Devices try again by themselves.',
      ],
      'files-off': [
        '501: the app has no `files`, or the server has no secret for them. The server logs the latter at its start. A group without a server takes no files.',
        'Add `files: {}` to the app. Give the server [a secret](files-server.md#who-gets-a-file).',
      ],
      'ticket-ended': [
        '401: the ticket with which the URL was signed has ended, or the space was deleted since.',
        'Nothing: the SDK gets a new ticket. For a video that is open for long, ask for a new URL.',
      ],
      'ticket-invalid': [
        '401: the URL was changed, or its ticket was made from another secret.',
        'If it goes on, give all nodes the same `--files-key-file`.',
      ],
      'range-invalid': [
        '416: the `Range` of the request begins after the end of the file.',
        'Ask for bytes that the file has.',
      ],
    },
  },
  {
    title: 'Spaces and backups on the command line',
    intro: '`oxbow space`, `oxbow backup` and `oxbow restore` end with these codes.',
    codes: {
      'space-unknown': [
        'There is no space of this name, or it was deleted.',
        'Look at `oxbow space list`.',
      ],
      'space-exists': [
        'A space of the import has data, or a part of another import. Nothing was overwritten.',
        'Choose another name with `--space`. Or delete the space, and import with `--into-deleted`.',
      ],
      'import-invalid': [
        'The file is cut off, damaged or of another app, or one of its rows does not fit the app. The message names the line.',
        'Use the file as it was exported, or give the [flag](importing.md) that the message names.',
      ],
      'nodes-outdated': [
        'A node cannot read deleted or imported spaces, updates over several spaces, files, groups with many partitions or lists of over 14 nodes, or has not said so since the leader started. Nothing was changed.',
        'Update the nodes that the message names, and start them. Then run the command again. Updates are sent again by themselves.',
      ],
      'backup-exists': [
        'There is already a file of this name.',
        'Choose another name.',
      ],
      'backup-incomplete': [
        'The node does not have everything that is committed. It waits to be added, is being filled, or is behind.',
        'Back up the node that the message names.',
      ],
      'backup-failed': [
        'The file cannot be read or written, or the server refused or did not answer. The message says why.',
        'Do what the message says.',
      ],
      'bad-snapshot': [
        'The backup or the state that another node sent is cut short or damaged. The present state is unchanged.',
        'Use another backup. Between nodes, the state is sent again.',
      ],
      'data-not-empty': [
        'The directory already has a state or a log, or Oxbow uses the schema already. Nothing was overwritten.',
        'Name another directory or schema, or move this one away.',
      ],
    },
  },
  {
    title: 'A node that does not serve yet',
    intro: 'A node of a [cluster](cluster.md) gives these reasons in its log, in `/readyz` and in `oxbow cluster status`.',
    codes: {
      'no-leader': [
        'The node knows no leader, so nothing is committed.',
        'Start the other nodes. `oxbow cluster doctor` says more.',
      ],
      'waiting-for-nodes': [
        'The cluster is founded when all listed nodes are there, and some are missing. A node with a restored backup waits in the same way.',
        'Start the missing nodes. If their machines are gone for good, see [restore](cluster.md#back-up-and-restore).',
      ],
      'cluster-lists-differ': [
        'New nodes were started with different lists of nodes. Nothing is founded.',
        'Give all nodes the same list. Look for a misspelt name.',
      ],
      'waiting-to-be-added': [
        'A new node has found a cluster that it does not belong to.',
        'Run `oxbow cluster add NAME`.',
      ],
      'waiting-to-be-filled': [
        'The node lost its data, or came with an empty disk under a known name. It takes part again when the leader has sent it the state.',
        'Nothing while a majority has its data. Otherwise see [when a majority is lost](cluster.md#when-a-majority-is-lost).',
      ],
      'waiting-in-vain': [
        'One node lost its data, and all others are empty. So the cluster never served anybody, or the others were wiped.',
        'If the cluster never served, give the node that the message names an empty directory, too. Otherwise restore a backup.',
      ],
      'cluster-still-there': [
        'This node was given a backup, but other listed nodes still belong to a cluster. Clients would find two clusters.',
        'If a majority of the others works, do nothing: they fill this node. Otherwise stop them, and start them with empty directories.',
      ],
      'backups-given': [
        'Several nodes were given a backup, and only one may found the cluster.',
        'Keep one. Stop the others, and start them with empty data directories.',
      ],
      'cluster-mismatch': [
        'Two nodes belong to different clusters. They exchange nothing.',
        'Correct the addresses, or give the node that is to join an empty data directory.',
      ],
    },
  },
  {
    title: 'Connections between nodes',
    intro: '`oxbow cluster status` and `oxbow cluster doctor` show these codes.',
    codes: {
      'peer-unreachable': [
        'No node answers at the address, or its greeting does not end.',
        'Start the node. Check the address, the network and the firewall.',
      ],
      'peer-unproven': [
        "The other side does not know the cluster's secret, or its certificate does not match the name that it gives.",
        "Give all nodes the same secret file. A certificate needs the node's name as DNS name, and the cluster's authority must issue it.",
      ],
      'peer-unlisted': [
        "With `--engine`: a node has not read the other's public key from the database yet. This is normal for a second after a start.",
        'If it lasts, give all nodes the same database and schema, and a cluster secret to all or to none.',
      ],
      'peer-misnamed': [
        'A node of another name answers at the address.',
        'Correct the name or the address in the list of nodes.',
      ],
      'peer-name-taken': [
        'Two processes use the same name. The first one stays connected.',
        'Give each node its own `--node`.',
      ],
      'peer-without-partitions': [
        'The others run with partitions, and this node does not. Partitions are made when all nodes run with them.',
        'Start the node again with `--partitions`.',
      ],
      'bad-peer-message': [
        'A message of another node cannot be read. It runs another version, or the connection is damaged.',
        'Run the same version on all nodes.',
      ],
    },
  },
  {
    title: 'Changing a cluster',
    intro: '`oxbow cluster add`, `drain`, `remove`, `regroup` and `transfer-leader` end with these codes.',
    codes: {
      'command-needless': [
        'The nodes run on [a database](postgres.md), where they join, leave and share the spaces by themselves. Or `regroup` was given to a cluster without partitions, or `files adopt` to a server without S3.',
        'On a database, start or stop the node.',
      ],
      'node-not-empty': [
        'The node is running, and still has partitions, or copies of files that other nodes are fetching.',
        'Move partitions to others with `oxbow cluster drain`. Remove the node when `oxbow cluster status` shows that it has none, and `oxbow cluster doctor` that no file is missing or moving.',
      ],
      'quorum-at-risk': [
        'Without this node the others could not commit any more.',
        'Start the others, or add a node first.',
      ],
      'state-at-risk': [
        'No other voter has the whole state. Without this node, commits would be lost.',
        'Wait until `oxbow cluster status` shows another voter as 0 behind.',
      ],
      'change-under-way': [
        'The cluster makes one change at a time.',
        'Try again in a moment.',
      ],
      'node-unknown': [
        'No member has this name.',
        'Look at `oxbow cluster status`.',
      ],
      'node-unreachable': [
        'The node does not answer, or the leader has no connection to the node that the command is about.',
        'Start it, and look at `oxbow cluster doctor`. During a rolling update, send commands to the leader itself.',
      ],
      'node-not-ready': [
        'The node cannot lead yet: it is checking its state after a crash, or receiving one.',
        'Name another node, or try again later.',
      ],
      'member-removed': [
        'The node was removed, and its id cannot be used again.',
        'Give it an empty data directory.',
      ],
    },
  },
  {
    title: 'Findings of `oxbow cluster doctor`',
    intro: 'Each finding has its own cure in the output.',
    codes: {
      'no-quorum': [
        'Nothing can be committed, because too few voters are up.',
        'Start the others, with their data.',
      ],
      'no-tolerance': [
        'The next failure of a node stops the service.',
        'Start the missing nodes, wait for those that are behind, or add a node.',
      ],
      'voters-even': [
        'An even number of voters survives no more failures than one voter fewer.',
        'Add or remove one.',
      ],
      'majority-lost': [
        'A majority of the voters runs on empty disks, so nothing can be committed.',
        'Start them on their data. If it is lost for good, see [when a majority is lost](cluster.md#when-a-majority-is-lost).',
      ],
      'state-disputed': [
        'Members have different states, and no majority agrees on one. The cluster keeps serving.',
        'Start voters that are down. Otherwise see [when states differ](cluster.md#when-states-differ).',
      ],
      'data-set-aside': [
        "The node did not trust some of its data and moved it to a folder. The folder's name ends with the reason, a code of this page.",
        'Look that code up. Delete the folder when the node is a voter again and 0 behind.',
      ],
      'certificate-ends': [
        "The node's certificate ends within a month, or has ended. Then no node can connect to it.",
        'Replace the file. The node reads it by itself.',
      ],
      'link-broken': [
        'Two nodes cannot reach each other, so a third one relays their messages. The cluster works, but depends on that node.',
        'Check firewalls and routes between the two nodes, in both directions.',
      ],
      'leader-unreachable': [
        'Clients keep telling other nodes that they cannot reach the leader. If it has heard no client for 15 s, it hands over and logs this code.',
        "Check that node's proxy and its `--client-url`.",
      ],
      'preferred-zone-away': [
        'No running member stands in the zone of `--prefer-zone` and has that flag. Nodes in other zones lead meanwhile.',
        'Start the nodes of that zone, or check their `--label` and `--prefer-zone`.',
      ],
      'node-outside': [
        'A connected node is not a member of the cluster.',
        'Add it, or stop it.',
      ],
      'node-behind': [
        'A node is far behind the leader.',
        'Look at its disk and its network.',
      ],
      'clock-offset': [
        'The clocks of the nodes differ. A leader whose clock is wrong refuses the tokens of clients.',
        'Run a time service, such as chrony, on all nodes.',
      ],
      'clock-off': [
        'The clock of a voter differs from those of the other voters. It is corrected while all voters are connected.',
        'If this stays, look at the time service of that machine.',
      ],
      'clock-unbound': [
        'A node cannot read the clocks of most voters, or they differ by more than 0.1 s. Timestamps may be in the wrong order. With `--strict-time`, updates wait at their authors instead.',
        'Start the missing voters, and run a time service on all nodes.',
      ],
      'date-wrong': [
        'The time of the servers differs from their clocks, so timestamps are wrong by that much. While it is ahead, `replica.read` rejects a date as `at`.',
        'Correct the clocks. If this stays, stop all nodes and start them together, with `--reset-time` if the time is [ahead](server.md#a-wrong-date).',
      ],
      'spaces-stuck': [
        'Spaces take no updates, because an update over several [partitions](partitions.md) is not settled. The partition that must decide does not answer.',
        'Start the missing nodes of that partition, with their data.',
      ],
      'loop-late': [
        'The processor of a node is overloaded.',
        'Give the machine less other work, or more cores.',
      ],
      'app-versions-differ': [
        'The nodes run different versions of the app. Migrations and updates over several spaces may wait.',
        'Finish [the update](upgrades.md#several-nodes), or go back.',
      ],
      'data-set-back': [
        'A client has more commits than the server, so the data was set back, as by an older disk image. Such clients wait.',
        'Begin a new history: `oxbow engine new-history` on a database, otherwise a backup and a restore.',
      ],
      'versions-differ': [
        'The nodes run different builds. This is normal during a rolling update.',
        'Finish the update.',
      ],
      'file-lost': [
        'No node has a right copy of some chunk of a file. The log event of this name says which.',
        'Wait for a device that has the file, or [restore it from a backup](files-server.md#lost-files).',
      ],
      'files-missing': [
        'A node lacks copies of files, and fetches them from the others.',
        'Wait. If the number does not fall, start all nodes, and look for `file-not-fetched` in the log.',
      ],
      'files-moving': [
        'A node keeps files of partitions that it has left, until their new nodes have them.',
        'Keep it running.',
      ],
      'regrouping-stuck': [
        'Groups are being split or merged, and this does not go on: a group has no leader, or a node cannot copy the spaces.',
        'Start the missing nodes, with their data, or make room on the disk. It then goes on by itself.',
      ],
      'together-ignored': [
        '`--together` has no effect: the partitions were made without it or with other spaces, or `--partitions` is missing.',
        'Leave the flag out. To keep other spaces together, restore a backup into a new cluster that has the flag from the start.',
      ],
      'database-slow': [
        'Batches take long in the database, and every commit waits for one.',
        'Look at the load of the database, and run the nodes near it.',
      ],
      'database-blocked': [
        'The nodes wait for a lock of another session, which the message names.',
        'End that session.',
      ],
      'spaces-locked': [
        'Another session has locked rows of these spaces, or a trigger waits. They are closed, and other spaces go on.',
        'End that session.',
      ],
      'database-old-transaction': [
        'An old open transaction keeps `vacuum` from cleaning up, so commits get slower.',
        'End that session. Send long queries to a standby.',
      ],
      'database-standby-missing': [
        'Commits wait for a synchronous standby that does not answer.',
        'Start it, or change `synchronous_standby_names`.',
      ],
      'files-nearly-full': [
        'The files in the database take over four fifths of their room.',
        'Raise `--files-in-database`, or move the files [to S3](files-server.md#backups).',
      ],
      'files-folder-of-one-node': [
        'This node keeps files in a folder, and other nodes run. Each may find only the files that it has taken.',
        'Keep files in the database or in S3.',
      ],
      'database-not-synchronous': [
        'The nodes have `--engine-synchronous`, but commits do not wait for a standby.',
        'Leave the flag out, or set `synchronous_standby_names`.',
      ],
      'database-fsync-off': [
        'The database does not sync its files, so a power failure can destroy them.',
        'Set `fsync = on`.',
      ],
      'database-connections-low': [
        'The database has few connections left.',
        'Raise `max_connections`, or use a pooler.',
      ],
      'database-unchecked': [
        'The settings of the database could not be read.',
        'The message says why.',
      ],
      'timeline-unknown': [
        'The database does not tell its timeline, so a failover that loses commits may go unnoticed.',
        'See [failover](postgres.md#failover).',
      ],
      'partitions-unowned': [
        'No node serves some partitions. This is normal for seconds after a node has started or stopped.',
        'If it lasts, read the logs of the nodes.',
      ],
      'shares-uneven': [
        'One node owns more partitions than another. The nodes even this out by themselves.',
        'If the numbers do not move, restart the node that has most.',
      ],
      'node-silent': [
        'A node has stopped writing to the database. The others take its spaces within seconds.',
        'Look at its log, and start it again.',
      ],
      'disk-slow': [
        'The disk of the data directory is slow, and every commit waits for it.',
        'Use a local SSD.',
      ],
    },
  },
  {
    title: 'Between the parts of Oxbow',
    intro: 'You see these codes only if a program is broken, or if you write one that speaks the protocol.',
    codes: {
      'invariant': [
        'A bug of Oxbow.',
        'Report it with the stack trace.',
      ],
      'bad-message': [
        'A frame, an update, a commit or a stored record does not have the right form. The message says where.',
        'Update the other side. If the record comes from a store, the store is damaged.',
      ],
      'message-too-large': [
        'A frame, an update or a commit is longer than the protocol allows.',
        'Send less at once.',
      ],
      'bad-frame': [
        'The connection carried binary data, invalid UTF-8 or a broken WebSocket frame.',
        'Send one JSON text in each frame.',
      ],
      'unexpected-message': [
        'A message came at the wrong time, for example before the welcome. The connection is cut and opened again.',
        'Update the other side.',
      ],
      'window-exceeded': [
        'The client sent more without an acknowledgement than flow control allows.',
        'Wait for acknowledgements before you send more.',
      ],
      'slow-reader': [
        'More than 48 MiB wait for a client that does not read, or 256 MiB for all clients together.',
        'Connect again, and acknowledge what arrives.',
      ],
      'too-many-barriers': [
        'The connection has 256 open questions about how new a read must be.',
        'Nothing. The SDK asks again.',
      ],
      'not-primary': [
        'A replica was asked for something that only a server can do, or somebody sent commits to a server.',
        'Send updates only. Ask the server.',
      ],
      'transfer-too-large': [
        'The rows of the space are more than a client can hold in memory.',
        'Split the space.',
      ],
      'page-damaged': [
        'A part of the rows was damaged on the way or at the sender. It is not used.',
        "Nothing: it is fetched again. If it happens often, check the sender's memory and disk.",
      ],
      'bad-transfer': [
        'The rows that were sent are not in the order of their keys.',
        'Report it: the sender has a bug.',
      ],
      'history-changed': [
        'The server was restored, and sent commits that do not follow those that are here.',
        'Nothing. The server sends all rows again.',
      ],
      'commit-out-of-order': [
        'The updates of a replica were committed in the wrong order.',
        'Report it: the server has a bug.',
      ],
      'bad-update': [
        "The counters of a replica's updates do not ascend. In a bundle: the author crashed and gave the number of this update to another one.",
        'For a bundle, try again when both sides have synced. Otherwise the author has a bug.',
      ],
      'key-invalid': [
        'The replica asked for a certificate with a key that does not belong to its id or its user.',
        'Report it: the replica has a bug.',
      ],
      'forged': [
        'A signature is not valid. The text was changed on its way, or its author is not who it says.',
        'Nothing. The link was ended. Look at the log to see which replica sent it.',
      ],
      'keep-full': [
        'The space cannot commit, and the nodes [keep](keep.md#limits) no more updates of this device: a limit is reached, or their disks are full. The updates stay on the device.',
        'Keep the device until the space can commit again. Operators: start the missing nodes, or free some room.',
      ],
      'keep-unavailable': [
        'The space cannot commit, and too few nodes can [keep](keep.md) its updates. The device tries again. After an erasure: some nodes may still keep updates of the space.',
        'Start the missing nodes. If it happens in each outage, lower `w` of `--keep`.',
      ],
      'keep-forbidden': [
        'The space cannot commit, and the token or the certificate does not let this device use the [kept updates](keep.md#who-may-read-and-write).',
        'Check the rights in the token. The device gets a new certificate when the space can commit again.',
      ],
      'kept-file-invalid': [
        'A colleague has given the nodes [a file](keep.md) with something that no signature proves. Its updates are not shown.',
        'Nothing. Other files are still read, and honest updates follow when the space can commit again.',
      ],
      'carried-refused': [
        'This replica has brought updates of others to the server, and the server cannot settle them. For example, one of its keys was removed, or the space has too many replicas.',
        'Let the authors connect to the server themselves.',
      ],
      'unsigned': [
        'Another replica sent data that no signature proves.',
        'Update the other replica.',
      ],
      'lamport-jump': [
        'The counter of an update is far too high.',
        'Report it: its author has a bug.',
      ],
      'too-many-tentative': [
        '100,000 updates of other replicas wait here, or 50,000 of one user who is connected directly.',
        'Nothing. More are accepted when some are committed.',
      ],
      'log-full': [
        "Too many entries of the server's log wait for the disk.",
        'Wait until some of them are saved (`onChosen`).',
      ],
      'payload-too-large': [
        "An entry is larger than a segment of the server's log.",
        'Propose smaller batches.',
      ],
      'slot-passed': [
        'The state is already newer than the place in the log (slot) for which an export was wanted.',
        'Ask for the export before that slot is applied.',
      ],
      'snapshot-outdated': [
        'The state that a node was offered is older than its own.',
        'Nothing. A newer one is fetched.',
      ],
      'snapshot-given-up': [
        'Another transfer of the state took the place of this one.',
        'Nothing.',
      ],
    },
  },
];

/** How an update can end although no rule of the app decided it. */
export const outcomes: CodeGroup = {
  title: 'Outcomes that no rule decided',
  intro: "`outcome.kind` has one of these values if nobody can say what the app's rules decided.",
  codes: {
    'unknown': [
      'The update is settled, but its outcome is not known. Another copy of this replica received the outcome, or an old server did not keep it.',
      'Look at the rows.',
    ],
    'rolled-back': [
      'The update was committed, and `was` has its outcome. Then the server was restored from an older backup.',
      'Call `conflict.retry()` if it is still wanted, otherwise `dismiss()`. It is never repeated by itself.',
    ],
  },
};

/** The codes that Oxbow itself gives to rejected updates. Apps add their own with `reject`. */
export const rejections: CodeGroup = {
  title: 'Rejection codes',
  intro: 'A rejection is an outcome, not an error. `outcome.code` has the code that the app gave to `reject(…)`, or one of these.',
  codes: {
    'check-failed': [
      'The `check` said no, no alternative fitted, and there was no `merge`.',
      'Try again with other arguments.',
    ],
    'mutation-failed': [
      'The mutation threw. `detail` has the message, and the code of an `OxbowError`.',
      'Correct the mutation. The update changed nothing.',
    ],
    'args-invalid': [
      'The arguments do not fit the schema on the device that ran the mutation. `detail` has the `issues`.',
      'Use one schema everywhere, or convert old arguments with `upgrade`.',
    ],
    'schema-async': [
      'A schema returned a promise.',
      'Use a schema without asynchronous checks.',
    ],
    'mutation-outdated': [
      'The mutation has no `upgrade` step for this old version any more.',
      'Keep the step while old updates may be waiting in browsers.',
    ],
    'mutation-unknown': [
      "The server's app has no such mutation, although its version is not older than the author's. Reported, too.",
      "Restart the server with the present app. Raise the app's `version` with each new mutation, and keep old mutations while updates may be waiting.",
    ],
    'dependency-refused': [
      'An update that this one was built on, or undoes, was rejected. `detail` is its id.',
      'Look at that update first.',
    ],
    'dependency-review': [
      'An update that this one was built on was rejected, and the mutation declares that its author wants to decide.',
      'Look at it, then call `conflict.retry()`.',
    ],
    'dependency-unknown': [
      'Nobody knows what became of an update that this one was built on. It was settled long ago, is known only from a file, never arrived, or was forgotten by a restored server.',
      'Look at the rows, then call `conflict.retry()`.',
    ],
    'access-failed': [
      "The app's `access` has failed for `detail.space`, which the update uses.",
      "Mend the rule: the server's log has the reason. Then call `conflict.retry()`.",
    ],
    'forbidden': [
      '`server.authorize` said no, or the user has no right to write to the space. `detail.space` names another space of the same update.',
      'Ask for the right, then call `conflict.retry()`.',
    ],
    'overtaken': [
      'The update waited in a space to which the user had no right, and later updates of the user went before it. `onReport` gets this code when that happens.',
      'Look at the rows, then call `conflict.retry()`.',
    ],
    'space-deleted': [
      'An operator deleted the space before the author knew of it. `detail.space` names another space of the same update.',
      'Write it again if it is still wanted.',
    ],
    'limit-exceeded': [
      'The mutation did more work than [the limits](app.md#limits) allow, or the server had to stop its code.',
      'Split the work over several updates. Look for an endless loop.',
    ],
    'space-full': [
      'The update would make the space larger than the server allows.',
      'Delete what is not needed, then call `retry`. Or ask the operator for [more](server.md#how-much-data).',
    ],
  },
};
