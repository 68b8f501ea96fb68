/**
 * The status page as a single document. It loads nothing else, so it works even when the cluster
 * has problems. The source of its script is in packages/server/status-page.
 */
import { hash } from 'node:crypto';
import { STATUS_SCRIPT } from './status-page-script.js';
import { STATUS_STYLE } from './status-page-style.js';

const PAGE = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Oxbow</title>
<style>${STATUS_STYLE}</style>
</head>
<body>
<main>
<header><h1>Oxbow</h1><span id="cluster" class="mono soft"></span><span id="when" class="when" role="status"></span></header>
<form id="ask" hidden>
<p id="why"></p>
<label for="token">Admin token</label>
<input id="token" type="password" autocomplete="off" spellcheck="false">
<button>Show the cluster</button>
</form>
<div id="view" hidden>
<p id="summary" class="summary"></p>
<p id="partitions" class="summary" hidden></p>
<p id="time" class="summary" hidden></p>
<div id="on-database" hidden>
<h2>Database</h2>
<div id="database" class="grid"></div>
</div>
<h2>Nodes</h2>
<div id="nodes" class="grid"></div>
<div id="spread" hidden>
<h2 id="spread-title">Partitions that each node leads (solid) and stores (pale)</h2>
<div id="shares" class="card"></div>
</div>
<div id="log">
<h2>The newest log entries that each node has applied (solid) or knows to be committed (pale)</h2>
<div id="lanes" class="card"></div>
<h2>Leaders in the last two minutes</h2>
<div id="leaders" class="card"></div>
</div>
<h2>Latency and load</h2>
<div id="charts" class="charts"></div>
</div>
</main>
<script>${STATUS_SCRIPT}</script>
</body>
</html>
`;

const SCRIPT_HASH = `sha256-${hash('sha256', STATUS_SCRIPT, 'base64')}`;

/**
 * Returns the page. `scriptHash` belongs into its content security policy, so that the browser runs
 * only this script.
 */
export function statusPage(): { readonly text: string; readonly scriptHash: string } {
  return { text: PAGE, scriptHash: SCRIPT_HASH };
}
