// The lint rules of our own, which .oxlintrc.json switches on. They use the API of ESLint's rules.

/**
 * Every cast explains why the compiler cannot know the type, in a `// reason:` comment on its line
 * or on the line above the statement.
 */
const castWithReason = {
  meta: { type: 'problem', messages: { reason: 'A cast needs a `// reason:` on its line or just above.' } },
  create(context) {
    const lines = context.sourceCode.lines;
    const explained = (line) => {
      for (let at = line; at >= Math.max(1, line - 3); at--) {
        if (/reason:/.test(lines[at - 1] ?? '')) return true;
      }
      return false;
    };
    const check = (node) => {
      const type = node.typeAnnotation;
      const isConst = type?.type === 'TSTypeReference' && type.typeName?.name === 'const';
      if (!isConst && !explained(node.loc.start.line) && !explained(node.loc.end.line)) {
        context.report({ node, messageId: 'reason' });
      }
    };
    return { TSAsExpression: check, TSTypeAssertion: check };
  },
};

/** Forbids file names such as `utils` that say nothing about the content. */
const honestFileName = {
  meta: { type: 'problem', messages: { name: 'Name the file for its one idea, not "{{name}}".' } },
  create(context) {
    const name = context.filename.replace(/^.*\//, '').replace(/\.[cm]?[jt]sx?$/, '');
    const junk = new Set(['utils', 'util', 'helpers', 'helper', 'common', 'types', 'manager', 'impl', 'misc']);
    return { Program: (node) => junk.has(name) && context.report({ node, messageId: 'name', data: { name } }) };
  },
};

export default {
  meta: { name: 'house' },
  rules: { 'cast-with-reason': castWithReason, 'honest-file-name': honestFileName },
};
