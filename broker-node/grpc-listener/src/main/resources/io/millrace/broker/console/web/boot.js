// Runs before the first paint, and before the modules load.

// A browser drops its requests when the machine's network changes, as when a container starts. Reload if a file is missing.
addEventListener(
  'error',
  ({ target }) => {
    const isRepeated = performance.getEntriesByType('navigation')[0]?.toJSON().type === 'reload';
    if (target !== window) setTimeout(() => location.reload(), isRepeated ? 5000 : 500);
  },
  true,
);

document.documentElement.dataset.theme = localStorage.getItem('theme') ?? '';
