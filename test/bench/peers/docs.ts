/** The passage of docs/benchmarks.md about `npm run bench -- peers`. */
export const PEERS = `## Connections between browsers

\`npm run bench -- peers\` compares [peers](peers.md) with y-webrtc 10.3.0. Two browsers on one machine connect
directly. Then the server that has introduced them ends. Both libraries store their data in IndexedDB, Yjs with
y-indexeddb. They take turns on two cores. Each figure is the median of three runs.

|  | Oxbow | y-webrtc |
| --- | ---: | ---: |
| First connection, ms | 272 | **48** |
| One update, until the other page sees it, ms | 3.8 | **1.1** |
| 5,000 updates of 200 characters, s | **1.0** | 2.7 |
| The same: processor time of both browsers, s | **1.7** | 5.3 |
| Weight, KiB gzip | 128 | **58** |
| 20 members: how often each sends an update | **4.0** | 19 |

- **Signatures** limit the speed. The author signs each update, and each receiver checks it, which is half of its work.
  y-webrtc accepts what anybody sends.
- **Time and processor time.** Updates are signed, saved, sent and checked one batch after the other, so
  the lead over y-webrtc needs a free core.
- **Storage** takes about half of the time of y-webrtc.
- **One update** is on disk before it leaves, and then its signature, too.
- **First connection.** Oxbow first tries whether the browser offers an address at all.
- **Weight.** Both sync the tabs of one browser, too. 30 KiB are \`peers()\`, which only pages load that use it.
  Code that is loaded on demand is not counted here.
- **20 members.** y-webrtc connects each member with all others. Oxbow connects each with about five.
`;
