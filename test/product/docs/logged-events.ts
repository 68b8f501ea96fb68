/**
 * Finds the events that a source file logs, with their levels. It reads only the syntax, because
 * checking the types of the whole server would take many seconds.
 */
import ts from 'typescript';

export interface Logged {
  readonly event: string;
  readonly level: string;
}

/** Stands for an event that is the `code` of an error, and so is in docs/errors.md. */
export const ANY_CODE = '(code)';

/** In these files, an event that cannot be traced was found at another place already. */
const REPEATING = ['refusal-log.ts', 'served-client.ts'];

/** Throws if the name of an event cannot be traced back to string literals. */
export function loggedIn(path: string, text: string): Logged[] {
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  return nodesIn(file).flatMap((node) => {
    if (ts.isNewExpression(node) && nameOf(node.expression) === 'RefusalLog') {
      return textsOf(node.arguments?.[1]).map((event) => ({ event, level: 'warn' }));
    }
    if (!ts.isCallExpression(node) || !isLog(node.expression) || node.arguments.length !== 3) return [];
    const [level, event] = node.arguments;
    return textsOf(event).flatMap((name) => textsOf(level).map((one) => ({ event: name, level: one })));
  });
}

/** All texts that the expression may have. */
function textsOf(node: ts.Node | undefined): string[] {
  if (node === undefined) return [];
  if (ts.isStringLiteralLike(node)) return [node.text];
  if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].flatMap(textsOf);
  if (ts.isPropertyAccessExpression(node) && node.name.text === 'code') return [ANY_CODE];
  const texts = ts.isIdentifier(node) ? textsOfVariable(node) : undefined;
  if (texts !== undefined) return texts;
  const file = node.getSourceFile();
  if (REPEATING.some((name) => file.fileName.endsWith(`/${name}`))) return [];
  const { line } = file.getLineAndCharacterOfPosition(node.getStart());
  throw new Error(`${file.fileName}:${line + 1}: cannot tell what \`${node.getText()}\` logs. Pass a string literal.`);
}

function textsOfVariable(name: ts.Identifier): string[] | undefined {
  const declared = declarationOf(name);
  if (declared === undefined) return undefined;
  if (ts.isVariableDeclaration(declared)) {
    const literals = nodesIn(declared.type).filter(ts.isStringLiteral).map(({ text }) => text);
    if (literals.length > 0) return literals;
    const isConst = (declared.parent.flags & ts.NodeFlags.Const) !== 0;
    return isConst && declared.initializer !== undefined ? textsOf(declared.initializer) : undefined;
  }
  const owner = declared.parent;
  const called = ts.getNameOfDeclaration(owner);
  if (called === undefined) return undefined;
  // A logger that passes events on to another one.
  if (isLog(called) && owner.parameters.length === 3) return [];
  const calls = nodesIn(name.getSourceFile()).filter(ts.isCallExpression)
    .filter(({ expression }) => nameOf(expression) === nameOf(called));
  const index = owner.parameters.indexOf(declared);
  return calls.length === 0 ? undefined : calls.flatMap((call) => textsOf(call.arguments[index]));
}

function declarationOf(
  name: ts.Identifier,
): ts.ParameterDeclaration | ts.VariableDeclaration | undefined {
  for (let scope = name.parent; !ts.isSourceFile(scope); scope = scope.parent) {
    const declarations = ts.isFunctionLike(scope) ? scope.parameters : variablesOf(scope);
    const found = [...declarations].find((one) => nameOf(one.name) === name.text);
    if (found !== undefined) return found;
  }
  return undefined;
}

const variablesOf = (scope: ts.Node): ts.VariableDeclaration[] => (ts.isBlock(scope)
  ? scope.statements.filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => [...declarationList.declarations])
  : []);

const isLog = (node: ts.Node): boolean => nameOf(node) === 'log' || nameOf(node) === '#log';

function nameOf(node: ts.Node): string | undefined {
  if (ts.isPropertyAccessExpression(node)) return node.name.text;
  return ts.isMemberName(node) ? node.text : undefined;
}

function nodesIn(root: ts.Node | undefined): ts.Node[] {
  const nodes: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    nodes.push(node);
    node.forEachChild(visit);
  };
  if (root !== undefined) visit(root);
  return nodes;
}
