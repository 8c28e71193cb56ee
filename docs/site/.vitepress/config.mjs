import { defineConfig } from 'vitepress';

// Pages are those of the repository, which build.sh lays beside this; here they only get an order.
const page = (text, link) => ({ text, link });

export default defineConfig({
  title: 'Millrace',
  description: 'A distributed, partitioned commit log',
  srcDir: './pages',
  outDir: './dist',
  cacheDir: './node_modules/.cache',
  rewrites: {
    'README.md': 'index.md',
    'docs/README.md': 'docs/index.md',
    'docs/internals/decisions/README.md': 'docs/internals/decisions/index.md',
    'deploy/demo/README.md': 'deploy/demo/index.md',
  },
  // Links to sources, which are no pages. Those to pages are checked.
  ignoreDeadLinks: [(link) => !/\.(md|html)($|#)/.test(link) && /LICENSE|NOTICE|\/(proto|deploy|integration-tests|benchmarks)\//.test(link)],
  cleanUrls: true,
  themeConfig: {
    search: { provider: 'local' },
    outline: [2, 3],
    nav: [page('First steps', '/'), page('All pages', '/docs/'), page('Changes', '/CHANGELOG')],
    sidebar: [
      {
        text: 'To begin',
        items: [
          page('First steps', '/'),
          page('Concepts', '/docs/start/concepts'),
          page('Install and deploy', '/docs/operate/deploy'),
          page('Coming from Kafka', '/docs/start/from-kafka'),
          page('Coming from RabbitMQ', '/docs/start/from-rabbitmq'),
          page('Comparison', '/docs/start/comparison'),
        ],
      },
      {
        text: 'To write programs',
        items: [
          page('Java client', '/docs/develop/java'),
          page('Any language', '/docs/develop/clients'),
          page('Work queues', '/docs/develop/queues'),
          page('API', '/docs/reference/api'),
          page('Errors', '/docs/reference/errors'),
        ],
      },
      {
        text: 'To run it',
        items: [
          page('Operations', '/docs/operate/operations'),
          page('Namespaces', '/docs/operate/namespaces'),
          page('Configuration', '/docs/reference/configuration'),
          page('Sizing', '/docs/operate/sizing'),
          page('Upgrade', '/docs/operate/upgrade'),
          page('Performance', '/docs/reference/performance'),
        ],
      },
      {
        text: 'To know why',
        items: [
          page('Guarantees', '/docs/reference/guarantees'),
          page('Design', '/docs/internals/design'),
          page('Write path', '/docs/internals/write-path'),
          page('Read path', '/docs/internals/read-path'),
          page('Terms', '/docs/reference/glossary'),
          page('Decisions', '/docs/internals/decisions/'),
        ],
      },
    ],
  },
});
