// A browser drops what it is loading when the machine's network changes, as when a container starts. A console that misses a part is loaded again.
addEventListener('error', ({ target }) => {
  if (target !== window) setTimeout(() => location.reload(), 500);
}, true);
