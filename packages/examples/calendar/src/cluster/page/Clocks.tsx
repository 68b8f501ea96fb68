/** How exactly each node knows the cluster's time, and what that uncertainty costs its commits. */
import { formatMs, type NodeView } from '../snapshot.js';
import { NodeMark } from './Nodes.js';

export function Clocks({ nodes }: { readonly nodes: readonly NodeView[] }) {
  const running = nodes.filter(({ state }) => state === 'running');
  const widest = Math.max(2, ...running.map(({ uncertaintyMs = 0 }) => uncertaintyMs));
  // The scale changes in steps, so that the bars move rather than the scale.
  const scaleMs = 2 ** Math.ceil(Math.log2(widest));
  return (
    <figure className="figure clocks">
      <figcaption>
        <b>The uncertainty of each clock, live</b>
        <span>Only the widths are to scale, and all are drawn around one centre</span>
      </figcaption>
      <table>
        <thead>
          <tr>
            <th>Node</th><th>Interval</th><th>Width</th><th>Commit wait, <br />99th percentile</th>
          </tr>
        </thead>
        <tbody>
          {running.map(({ name, uncertaintyMs, commitWaitMs }) => (
            <tr key={name} data-node={name}>
              <th scope="row"><NodeMark name={name} /></th>
              <td><i style={{ width: `${100 * (uncertaintyMs ?? scaleMs) / scaleMs}%` }} /></td>
              <td data-testid="uncertainty">
                {uncertaintyMs === undefined ? 'unknown' : formatMs(uncertaintyMs)}
              </td>
              <td>{commitWaitMs === undefined ? 'unknown' : formatMs(commitWaitMs)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </figure>
  );
}
