/**
 * The script of the status page. It asks its node once a second and draws the answer. Names and
 * messages come from other machines, so they are inserted as text, never as HTML.
 */
export const STATUS_SCRIPT = String.raw`
'use strict';
const POLL_MS = 1000, KEPT = 120, COLORS = ['#3b76e1', '#d97706', '#0e9f6e', '#c2417c', '#7c5cd6', '#0891b2', '#a16207'];
const find = (id) => document.getElementById(id);
const make = (tag, look, text) => {
  const made = document.createElement(tag);
  if (look) made.className = look;
  if (text !== undefined) made.textContent = text;
  return made;
};
const samples = [];
const leaders = [];
let token = sessionStorage.getItem('oxbow-admin') || '';
/** A link may contain the token after its #, a part that is never sent to a server. It is removed from the address bar, where others could read it. */
function takeToken() {
  if (!location.hash.startsWith('#token=')) return false;
  token = decodeURIComponent(location.hash.slice(7));
  sessionStorage.setItem('oxbow-admin', token);
  history.replaceState(null, '', location.pathname);
  return true;
}
takeToken();

const number = (value) => (value === undefined ? '–' : Math.round(value).toLocaleString('en'));
const ms = (value) => (value === undefined ? '–' : value < 10 ? value.toFixed(2) + ' ms' : value.toFixed(0) + ' ms');
const offset = (value) => (value === undefined ? '–' : (value >= 0 ? '+' : '−') + Math.abs(value).toFixed(0) + ' ms');

function colorOf(name, names) {
  return name === undefined ? 'transparent' : COLORS[Math.max(0, names.indexOf(name)) % COLORS.length];
}

function summaryOf(status) {
  if (status.advice && status.standing !== 'member') return ['warn', status.advice.message];
  if (status.voters === 0) return ['warn', 'This node is starting.'];
  const late = status.votersUp - status.votersLevel;
  const there = status.votersUp + ' of ' + status.voters + (status.voters === 1 ? ' voter is' : ' voters are') + ' there' +
    (late > 0 ? ', ' + late + ' of them far behind' : '');
  if (status.survives < 0) return ['bad', there + ': nothing can be committed until ' + -status.survives + ' more come back.'];
  if (status.leader === undefined) return ['warn', there + '; a leader is being elected.'];
  if (status.disputed) return ['bad', status.disputed.message];
  if (status.voters === 1) return ['good', status.leader + ' leads alone: the group is one node.'];
  if (status.survives === 0) return ['warn', there + ', ' + status.leader + ' leads. The next failure stops the service.'];
  return ['good', there + ', ' + status.leader + ' leads. The group survives ' + status.survives + ' more failing.'];
}

/** Partitions have leaders of their own, so the summary of group 0 says nothing about them. */
function partitionsOf({ count, undivided, awaited, here, leaderless, stopped, frail, moves }) {
  if (count === 0) return ['warn', 'No partitions yet. ' + (awaited.length > 0 ? 'Missing: ' + awaited.join(', ') + '.' : '')];
  if (undivided > 0) {
    return ['warn', 'The cluster is being divided. ' + (count - undivided) + ' of ' + count + ' partitions are done.' +
      (awaited.length > 0 ? ' This waits for ' + awaited.join(', ') + '.' : '')];
  }
  const text = count + ' partitions, ' + here + ' here';
  if (stopped > 0) return ['bad', text + '. ' + stopped + ' can commit nothing.'];
  if (leaderless > 0) return ['warn', text + '. ' + leaderless + ' have no leader.'];
  if (frail > 0) return ['warn', text + '. ' + frail + ' stop at the next failure.'];
  if (!moves || moves.isAtRest) return ['good', text + '. None has to move.'];
  if (moves.underWay + moves.waiting === 0 && moves.regrouping > 0) {
    return ['good', text + '. In groups that will be split or merged: ' + moves.regrouping + '.'];
  }
  if (moves.underWay + moves.waiting === 0) return ['good', text + '. Some of their leaders have not reported yet.'];
  return ['good', text + '. Moving now: ' + moves.underWay + '. Copies that will move after them: ' + moves.waiting + '.'];
}

/** How exactly this node knows the time on which the timestamps of commits rest. */
function timeOf({ widthMs, waitP99Ms, isUnbound, isStrict, clocksOff }) {
  const off = clocksOff.length ? ' Clocks that differ: ' + clocksOff.join(', ') + '.' : '';
  if (isUnbound && isStrict) return ['bad', 'clock-unbound: updates are refused until the time is known.' + off];
  if (isUnbound) return ['warn', 'clock-unbound: timestamps may have the wrong order.' + off];
  if (widthMs === undefined) return ['warn', 'The time of the cluster is not known here.' + off];
  const text = 'Time known to ' + ms(widthMs) + ', commits waited up to ' + ms(waitP99Ms) + ' for it.';
  return [off ? 'warn' : 'good', text + off];
}

function shareOf(node, status) {
  const { moves } = status.partitions || {};
  return moves && moves.nodes.find((one) => one.name === node.name);
}

function facts(pairs) {
  const list = make('dl');
  for (const [name, value] of pairs) {
    list.append(make('dt', '', name), make('dd', '', value));
  }
  return list;
}

/** The card of a node or of the database. */
function cardOf({ name, isUp, isSelf, problem }, badges, id, pairs) {
  const card = make('article', 'card' + (isUp ? '' : ' down'));
  const top = make('div', 'top');
  top.append(make('span', 'dot'), make('span', 'name', name), ...badges);
  if (isSelf) top.append(make('span', 'badge self', 'this node'));
  card.append(top, make('div', 'id mono soft', id), facts(pairs));
  if (!isUp) card.append(make('p', 'problem', problem ? problem.code + ': ' + problem.message : 'no link'));
  return card;
}

function nodeCard(node, status) {
  const badges = [make('span', 'badge ' + node.role, node.role)];
  const share = shareOf(node, status);
  if (share && share.isDrained) badges.push(make('span', 'badge drained', share.copies > 0 ? 'being emptied' : 'empty'));
  return cardOf(node, badges, node.id || 'not seen', [
    ['chosen', number(node.chosenSlot)],
    ['applied', number(node.appliedSlot)],
    ['behind', node.lagSlots === undefined ? '–' : number(node.lagSlots) + (node.lagSlots === 1 ? ' slot' : ' slots')],
    ['last sync', ms(node.fsyncMs)],
    ['round trip', node.isSelf ? '–' : ms(node.roundTripMs)],
    ['loop late', ms(node.loopLagMs)],
    ['clock', node.isSelf ? '–' : offset(node.clockOffsetMs)],
    ['version', node.version || '–'],
    ['app version', node.appVersion || '–'],
    ...(share ? [['partitions', share.copies + ', leads ' + share.leads]] : []),
  ]);
}

function lane(name, parts, figures) {
  const row = make('div', 'lane');
  const bar = make('div', 'bar');
  for (const [look, percent] of parts) {
    const piece = make('i', look);
    piece.style.width = percent + '%';
    bar.append(piece);
  }
  row.append(make('span', 'label', name), bar, make('span', 'figures', figures));
  return row;
}

/** How the partitions are spread over the nodes. While they move, one can watch the bars grow and shrink. */
function shares({ nodes }) {
  const most = Math.max(1, ...nodes.map((node) => node.copies));
  return nodes.map(({ name, copies, leads }) =>
    lane(name, [['', 100 * copies / most], ['applied', 100 * leads / most]], 'leads ' + leads + ' of ' + copies));
}

function lanes(status) {
  const known = status.nodes.filter((node) => node.chosenSlot !== undefined);
  const last = Math.max(1, ...known.map((node) => node.chosenSlot));
  const reach = Math.max(100, ...known.map((node) => (node.lagSlots || 0) * 1.25));
  const share = (slot) => Math.max(0, Math.min(100, 100 * (1 - (last - slot) / reach)));
  return known.map((node) => lane(
    node.name, [['', share(node.chosenSlot)], ['applied', share(node.appliedSlot)]],
    number(node.appliedSlot) + ' of ' + number(node.chosenSlot)));
}

function strip(names) {
  const line = make('div', 'strip');
  for (let i = 0; i < KEPT; i++) {
    const piece = make('i');
    piece.style.background = colorOf(leaders[leaders.length - KEPT + i], names);
    line.append(piece);
  }
  return line;
}

function legend(entries) {
  const list = make('div', 'legend');
  for (const [name, color] of entries) {
    const entry = make('span');
    const mark = make('b');
    mark.style.background = color;
    entry.append(mark, name);
    list.append(entry);
  }
  return list;
}

function svg(tag, attributes) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const name of Object.keys(attributes)) made.setAttribute(name, attributes[name]);
  return made;
}

function chart(title, unit, series) {
  const card = make('article', 'card chart');
  const values = series.flatMap((one) => one.values).filter((value) => value !== undefined);
  const top = niceAbove(Math.max(0, ...values));
  const head = make('div', 'title');
  const latest = series.map((one) => format(one.values[one.values.length - 1], unit)).join(' / ');
  head.append(make('span', '', title), make('span', 'now', latest));
  const picture = svg('svg', { viewBox: '0 0 ' + (KEPT - 1) + ' 100', preserveAspectRatio: 'none', role: 'img' });
  picture.setAttribute('aria-label', title + ': ' + latest);
  for (const y of [25, 50, 75]) {
    picture.append(svg('line', { x1: 0, x2: KEPT, y1: y, y2: y, stroke: 'currentColor', opacity: 0.1, 'vector-effect': 'non-scaling-stroke' }));
  }
  for (const one of series) {
    for (const points of runs(one.values, top)) {
      picture.append(svg('polyline', {
        points, fill: 'none', stroke: one.color, 'stroke-width': 1.6, 'vector-effect': 'non-scaling-stroke', 'stroke-linejoin': 'round',
      }));
    }
  }
  const scale = make('div', 'scale');
  scale.append(make('span', '', KEPT + ' s ago'), make('span', '', 'top: ' + format(top, unit)));
  card.append(head, picture, scale);
  if (series.length > 1) card.append(legend(series.map((one) => [one.name, one.color])));
  return card;
}

/** Cuts the line of a chart into several ones where values are missing. */
function runs(values, top) {
  const found = [];
  let points = [];
  const first = KEPT - values.length;
  values.forEach((value, i) => {
    if (value === undefined) {
      if (points.length > 1) found.push(points.join(' '));
      points = [];
    } else points.push((first + i) + ',' + (97 - 94 * (top === 0 ? 0 : value / top)).toFixed(2));
  });
  if (points.length > 1) found.push(points.join(' '));
  return found;
}

function niceAbove(value) {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((step) => step * power).find((step) => step >= value);
}

function format(value, unit) {
  if (value === undefined) return '–';
  return (value >= 100 || value === 0 ? Math.round(value).toLocaleString('en') : Number(value.toPrecision(2))) + (unit ? ' ' + unit : '');
}

function remember(status, atMs) {
  const previous = samples[samples.length - 1];
  const own = status.nodes.find((node) => node.isSelf) || {};
  const seconds = previous ? (atMs - previous.atMs) / 1000 : 0;
  const rate = (now, then) => (seconds > 0 && now >= then ? (now - then) / seconds : undefined);
  const isLeading = status.isLeading || status.database !== undefined;
  samples.push({
    atMs, slot: own.chosenSlot, commits: status.commits,
    slotRate: previous && rate(own.chosenSlot, previous.slot),
    commitRate: isLeading && previous ? rate(status.commits, previous.commits) : undefined,
    fsync: status.database ? status.database.roundTrip : status.fsync, commit: status.commit, isLeading,
    lags: new Map(status.nodes.map((node) => [node.name, node.lagSlots])),
  });
  leaders.push(status.leader);
  while (samples.length > KEPT) samples.shift();
  while (leaders.length > KEPT) leaders.shift();
}

const values = (pick) => samples.map(pick);

function spreadChart(title, pick) {
  const part = (name) => values((one) => (pick(one) && pick(one).count ? pick(one)[name] : undefined));
  return chart(title + ': median / 99th', 'ms', [
    { name: 'median', color: COLORS[0], values: part('p50') },
    { name: '99th percentile', color: COLORS[1], values: part('p99') },
  ]);
}

const commitCharts = () => [
  chart('Updates committed here', '/s', [{ name: 'updates', color: COLORS[2], values: values((one) => one.commitRate) }]),
  spreadChart('Commit', (one) => one.isLeading && one.commit),
];

function databaseSummaryOf({ database, partitions, nodes }) {
  if (database.problem) return ['bad', 'This node cannot write to the database. Updates wait, and the list of nodes is out of date.'];
  if (!partitions) return ['warn', 'This node is starting.'];
  const silent = nodes.filter((node) => node.isSilent).map((node) => node.name);
  if (silent.length > 0) return ['warn', 'Not writing: ' + silent.join(', ') + '. The others take over within seconds.'];
  const cut = nodes.filter((node) => !node.isUp).map((node) => node.name);
  if (cut.length > 0) return ['bad', 'No link with ' + cut.join(', ') + ': clients of this node cannot use the spaces there.'];
  if (partitions.unowned > 0) return ['warn', number(partitions.unowned) + ' of ' + number(partitions.count) + ' partitions have no owner. Their updates wait.'];
  if (nodes.length === 1) return ['good', 'One node owns all partitions. Start another one with the same --engine to share them.'];
  return ['good', nodes.length + ' nodes share ' + number(partitions.count) + ' partitions. If one fails, the others take over.'];
}

/** Nodes on a database have no voters, no leader and no log. */
function drawDatabase(status) {
  const { database, nodes } = status;
  const { url, schema, problem, roundTrip, history, lineage = {}, isSynchronous } = database;
  const [look, text] = databaseSummaryOf(status);
  document.title = 'Oxbow: ' + (problem ? 'no database' : nodes.length + (nodes.length === 1 ? ' node' : ' nodes'));
  find('summary').className = 'summary ' + look;
  find('summary').textContent = text;
  find('database').replaceChildren(cardOf({ name: 'PostgreSQL', isUp: !problem, problem }, [], url, [
    ['schema', schema],
    ['round trip of a batch', ms(roundTrip.count ? roundTrip.p50 : undefined)],
    ['history', history || '–'],
    ['origin', lineage.origin || '–'],
    ['timeline', lineage.timeline || '–'],
    ['synchronous', isSynchronous ? 'promised' : 'not promised'],
  ]));
  find('nodes').replaceChildren(...nodes.map((node) => cardOf(node, node.isSilent ? [make('span', 'badge drained', 'silent')] : [], node.clientUrl, [
    ['partitions', number(node.partitions)],
    ['peer address', node.peerAddress],
    ['round trip', node.via ? 'through ' + node.via : ms(node.roundTripMs)],
    ['version', node.version],
    ['app version', node.appVersion || '–'],
  ])));
  const most = Math.max(1, ...nodes.map((node) => node.partitions));
  find('spread').hidden = false;
  find('spread-title').textContent = 'Partitions that each node owns';
  find('shares').replaceChildren(...nodes.map(({ name, partitions }) =>
    lane(name, [['applied', 100 * partitions / most]], number(partitions))));
  find('charts').replaceChildren(...commitCharts(), spreadChart('Batch', (one) => one.fsync));
}

function draw(status) {
  find('on-database').hidden = !status.database;
  find('log').hidden = Boolean(status.database);
  if (status.database) return drawDatabase(status);
  const names = status.nodes.map((node) => node.name);
  const [look, text] = summaryOf(status);
  document.title = 'Oxbow: ' + (status.leader ? status.leader + ' leads' : 'no leader');
  find('summary').className = 'summary ' + look;
  find('summary').textContent = text;
  const [partitionsLook, partitionsText] = status.partitions ? partitionsOf(status.partitions) : ['', ''];
  find('partitions').hidden = !status.partitions;
  find('partitions').className = 'summary ' + partitionsLook;
  find('partitions').textContent = partitionsText;
  const [timeLook, timeText] = status.time ? timeOf(status.time) : ['', ''];
  find('time').hidden = !status.time;
  find('time').className = 'summary ' + timeLook;
  find('time').textContent = timeText;
  const { moves } = status.partitions || {};
  find('spread').hidden = !moves;
  if (moves) find('shares').replaceChildren(...shares(moves));
  find('cluster').textContent = status.cluster ? 'cluster ' + status.cluster : 'no cluster yet';
  find('nodes').replaceChildren(...status.nodes.map((node) => nodeCard(node, status)));
  find('lanes').replaceChildren(...lanes(status));
  find('leaders').replaceChildren(strip(names), legend(names.map((name) => [name, colorOf(name, names)])));
  find('charts').replaceChildren(
    chart('Slots chosen', '/s', [{ name: 'slots', color: COLORS[0], values: values((one) => one.slotRate) }]),
    ...commitCharts(),
    spreadChart('Sync of the log', (one) => one.fsync),
    chart('Slots behind', '', names.map((name) => ({
      name, color: colorOf(name, names), values: values((one) => one.lags.get(name)),
    }))),
  );
}

async function poll() {
  isPolling = true;
  try {
    const answer = await fetch('cluster/status', { headers: { Authorization: 'Bearer ' + token }, cache: 'no-store' });
    if (answer.status === 401 || answer.status === 403) return ask(await answer.json());
    const status = await answer.json();
    find('ask').hidden = true;
    find('view').hidden = !status.nodes;
    if (status.nodes) {
      remember(status, performance.now());
      draw(status);
      find('when').textContent = 'seen from ' + status.node + ', ' + new Date().toLocaleTimeString();
    } else find('when').textContent = 'This node is ' + status.state + '. ' + (status.advice ? status.advice.message : '');
  } catch {
    find('when').textContent = 'This node does not answer; trying again.';
    leaders.push(undefined);
  }
  setTimeout(poll, POLL_MS);
}

function ask(why) {
  isPolling = false;
  find('view').hidden = true;
  find('ask').hidden = false;
  find('why').textContent = why.message;
  find('token').disabled = why.code === 'admin-disabled';
}

let isPolling = false;
const resume = () => {
  if (!isPolling) poll();
};
addEventListener('hashchange', () => takeToken() && resume());
find('ask').addEventListener('submit', (event) => {
  event.preventDefault();
  token = find('token').value.trim();
  sessionStorage.setItem('oxbow-admin', token);
  resume();
});
poll();
`;
