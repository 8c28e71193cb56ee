// Small charts of one figure over time.
const SPACE = 'http://www.w3.org/2000/svg';

function s(tag, attributes, ...children) {
  const node = document.createElementNS(SPACE, tag);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}

/** Lines through what is known; a gap where it is not. */
function paths(values, width, height, top) {
  const step = width / Math.max(1, values.length - 1);
  let line = '';
  let area = '';
  let begun = null;
  const close = (x) => {
    if (begun !== null) area += `L${x.toFixed(1)} ${height}L${begun.toFixed(1)} ${height}Z`;
    begun = null;
  };
  values.forEach((value, i) => {
    const x = i * step;
    if (Number.isNaN(value)) {
      close(x - step);
      return;
    }
    const point = `${x.toFixed(1)} ${(height - 1 - (value / top) * (height - 3)).toFixed(1)}`;
    line += begun === null ? `M${point}h0` : `L${point}`; // one alone is a dot
    area += `${begun === null ? 'M' : 'L'}${point}`;
    if (begun === null) begun = x;
  });
  close((values.length - 1) * step);
  return { line, area };
}

/** `format` says a value for those who cannot see the line. */
export function spark(values, format, { width = 120, height = 24 } = {}) {
  const known = values.filter((value) => !Number.isNaN(value));
  const top = Math.max(...known, 0);
  const label = known.length
    ? `from ${format(known[0])} to ${format(known[known.length - 1])}, maximum ${format(top)}` : 'no data yet';
  const { line, area } = paths(values, width, height, top || 1);
  return s('svg', { class: 'spark', viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
    s('path', { class: 'area', d: area }), s('path', { class: 'line', d: line }));
}

/** The same, with its scale and time. */
export function chart(name, values, format, stepMillis) {
  const known = values.filter((value) => !Number.isNaN(value));
  const figure = document.createElement('figure');
  const caption = document.createElement('figcaption');
  caption.textContent = name;
  const top = document.createElement('span');
  top.className = 'top';
  top.textContent = known.length ? `max ${format(Math.max(...known))}` : '';
  caption.append(top);
  const axis = document.createElement('div');
  axis.className = 'axis';
  const minutes = Math.round((values.length * stepMillis) / 60000);
  for (const text of [minutes ? `${minutes} min ago` : '', 'now']) {
    const mark = document.createElement('span');
    mark.textContent = text;
    axis.append(mark);
  }
  figure.append(caption, spark(values, format, { width: 600, height: 96 }), axis);
  return figure;
}
