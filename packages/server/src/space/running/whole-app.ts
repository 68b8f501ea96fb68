/** The module that pages load is a valid app too, but a server would run it without its secrets. */
import { lacksServerRules } from '@oxbow/sdk/internal';
import { mustBeApp, type AppDefinition } from '@oxbow/sdk/model';
import { OxbowError } from '@oxbow/sdk/protocol';

/** Errors: `bad-app`, `server-rules-missing`. */
export function mustBeWholeApp(app: unknown): asserts app is AppDefinition {
  mustBeApp(app);
  if (!lacksServerRules(app)) return;
  throw new OxbowError(
    'server-rules-missing',
    `Cannot serve '${app.name}' without its secret rules, because it declares \`needsServerRules\`. ` +
      'Give the server the module that exports withServerRules(app, …), not the one that pages load.',
  );
}
