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
    'docs/decisions/README.md': 'docs/decisions/index.md',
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
          page('Concepts', '/docs/concepts'),
          page('Install and deploy', '/docs/deploy'),
          page('Coming from Kafka', '/docs/from-kafka'),
          page('Coming from RabbitMQ', '/docs/from-rabbitmq'),
          page('Comparison', '/docs/comparison'),
        ],
      },
      {
        text: 'To write programs',
        items: [
          page('Java client', '/docs/java'),
          page('Any language', '/docs/clients'),
          page('Work queues', '/docs/queues'),
          page('API', '/docs/api'),
          page('Errors', '/docs/errors'),
        ],
      },
      {
        text: 'To run it',
        items: [
          page('Operations', '/docs/operations'),
          page('Namespaces', '/docs/namespaces'),
          page('Configuration', '/docs/configuration'),
          page('Sizing', '/docs/sizing'),
          page('Upgrade', '/docs/upgrade'),
          page('Performance', '/docs/performance'),
        ],
      },
      {
        text: 'To know why',
        items: [
          page('Guarantees', '/docs/guarantees'),
          page('Design', '/docs/design'),
          page('Write path', '/docs/write-path'),
          page('Read path', '/docs/read-path'),
          page('Terms', '/docs/terms'),
          page('Decisions', '/docs/decisions/'),
        ],
      },
    ],
  },
});
