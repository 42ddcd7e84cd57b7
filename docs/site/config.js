// SPDX-License-Identifier: Apache-2.0
import fs from 'node:fs';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';

const JAVADOC = /^\/api\//;
const OPEN_GROUPS = ['Guide', 'Every application', 'Develop'];

// Each section of the index is a group of the sidebar, and each subsection a group within it.
function groups(markdown, marker) {
  return markdown
    .split(new RegExp(`^${marker} `, 'm'))
    .slice(1)
    .map((section) => {
      const text = section.split('\n')[0];
      const nested = groups(section, `${marker}#`);
      const links = [...section.matchAll(/^- \[(.+?)\]\(\.(.+?)(?:index)?\.md\)/gm)];
      const items = nested.length > 0 ? nested : links.map(([, text, link]) => ({ text, link }));
      return { text, collapsed: !OPEN_GROUPS.includes(text), items };
    });
}

const sidebar = groups(fs.readFileSync('pages/index.md', 'utf8'), '##');

function diagrams(markdown) {
  const fence = markdown.renderer.rules.fence;
  markdown.renderer.rules.fence = (tokens, index, ...rest) =>
    tokens[index].info === 'mermaid'
      ? `<Diagram source="${encodeURIComponent(tokens[index].content)}" />`
      : fence(tokens, index, ...rest);
}

// The Javadoc is no page of VitePress, whose router skips a link that has a target.
function javadocLinks(markdown) {
  const open = markdown.renderer.rules.link_open;
  markdown.renderer.rules.link_open = (tokens, index, ...rest) => {
    if (JAVADOC.test(tokens[index].attrGet('href'))) tokens[index].attrSet('target', '_self');
    return open(tokens, index, ...rest);
  };
}

export default defineConfig({
  title: 'fanout',
  description: 'A transactional outbox for PostgreSQL, as a Java library',
  srcDir: 'pages',
  outDir: 'html',
  ignoreDeadLinks: [JAVADOC],
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    // Anchors and braces mean the same as in a git browser.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    config: (markdown) => markdown.use(diagrams).use(javadocLinks),
  },
  themeConfig: {
    sidebar,
    nav: [
      { text: 'Tutorial', link: '/guide/getting-started' },
      { text: 'Problems', link: '/reference/problems' },
      { text: 'Javadoc', link: '/api/index.html', target: '_self' },
    ],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch: {
          // Keeps a name such as store_down in one piece.
          options: { tokenize: (text) => text.match(/[\p{L}\p{N}_]+/gu) ?? [] },
        },
      },
    },
  },
  // Mermaid ships a finished bundle. Bundling its sources again would take most of the build's time.
  buildEnd: ({ outDir }) => fs.copyFileSync('node_modules/mermaid/dist/mermaid.min.js', `${outDir}/mermaid.min.js`),
  // The search index is one large chunk, which loads on the first search.
  vite: { build: { chunkSizeWarningLimit: 1000 } },
});
