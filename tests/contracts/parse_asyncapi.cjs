// Prints what the official parser finds in the given files: for each its errors and warnings, and the messages of its operations.
const { readFileSync } = require('node:fs');
const { Parser, DiagnosticSeverity } = require('@asyncapi/parser');

async function main() {
  const parser = new Parser();
  const found = [];
  for (const file of process.argv.slice(2)) {
    const { document, diagnostics } = await parser.parse(readFileSync(file, 'utf8'));
    const serious = diagnostics.filter(({ severity }) => severity <= DiagnosticSeverity.Warning);
    const messages = (document?.operations().all() ?? []).flatMap((operation) =>
      operation.messages().all().map((message) => `${operation.action()} ${operation.channels()[0].address()} ${message.name()}`),
    );
    found.push({ problems: serious.map(({ path, message }) => `${file}: ${path.join('/')}: ${message}`), messages });
  }
  console.log(JSON.stringify(found));
}

main();
