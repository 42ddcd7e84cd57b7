// SPDX-License-Identifier: Apache-2.0
// Copies the pages that the manual's index leads to: node collect-pages.js DOCS OUTPUT
// The Markdown is written for a git browser, so it also links to source files and folders. Each of those becomes a page,
// except that a link to a class of the library leads to its Javadoc. Internal classes have none.
import fs from 'node:fs';
import path from 'node:path';

const [docs, output] = process.argv.slice(2).map((argument) => path.resolve(argument));
const IMAGE = /\.(png|svg)$/;
const LIBRARY_CLASS = /^\.\.\/.*\/src\/main\/java\/(?!.*\binternal\/)(.+)\.java$/;
const CODE_OR_LINK = /(`+)[^]*?\1|\]\((?!\w+:)([^)#]+)/g;

// Iteration over a Set also visits the entries that rewriteLinks adds.
const sources = new Set([path.join(docs, 'README.md')]);
for (const source of sources) {
  fs.mkdirSync(path.dirname(destination(source)), { recursive: true });
  fs.writeFileSync(destination(source), content(source));
}

function destination(source) {
  const file = path.join(output, path.relative(docs, source).replace(/^\.\./, 'repository'));
  if (isDirectory(source)) return path.join(file, 'index.md');
  if (source.endsWith('.md') || IMAGE.test(source)) return file.replace(/README\.md$/, 'index.md');
  return `${file.replace(/\.(\w+)$/, '-$1')}.md`;
}

function content(source) {
  if (IMAGE.test(source)) return fs.readFileSync(source);
  const header = `---\nsearch: false\n---\n\n# ${path.basename(source)}\n\n`;
  if (isDirectory(source)) {
    const names = fs.readdirSync(source).filter((name) => !/^(\.|__|target$)/.test(name));
    return header + rewriteLinks(names.map((name) => `- [${name}](${name})\n`).join(''), source, source);
  }
  const text = fs.readFileSync(source, 'utf8');
  if (source.endsWith('.md')) return rewriteLinks(text, source, path.dirname(source));
  return `${header}~~~~${path.extname(source).slice(1)}\n${text.trimEnd()}\n~~~~\n`;
}

function rewriteLinks(markdown, source, directory) {
  return markdown.replace(CODE_OR_LINK, (match, code, link) => {
    if (code) return match;
    const linked = path.resolve(directory, link);
    if (!fs.existsSync(linked)) throw new Error(`${source} links to ${link}, which does not exist`);
    const libraryClass = LIBRARY_CLASS.exec(path.relative(docs, linked));
    if (libraryClass) return `](/api/${libraryClass[1]}.html`;
    const readme = path.join(linked, 'README.md');
    const target = fs.existsSync(readme) ? readme : linked;
    sources.add(target);
    return `](./${path.relative(path.dirname(destination(source)), destination(target))}`;
  });
}

function isDirectory(file) {
  return fs.statSync(file).isDirectory();
}
