// The application shell: the current user, the menu and the routing of URLs to pages.

import { Failure, Header } from './components/layout.js';
import { isLoggedIn, logOut, openSession, session } from './lib/api.js';
import { ZONE } from './lib/format.js';
import { html, render, useEffect, useErrorBoundary, useRef, useState } from './lib/html.js';
import { useRoute } from './lib/route.js';

// Maven replaces the placeholder in this element only in a published build.
const SITE_URL = document.querySelector('meta[name=documentation]').content;

/** Maps each route to its module in pages/, which is loaded on first use. The second segment of a route is a resource name. */
const PAGES = new Map([
  ['', 'overview'],
  ['topics', 'topics'],
  ['topics/*', 'topic'],
  ['topics/*/records', 'records'],
  ['topics/*/settings', 'topic-settings'],
  ['groups', 'groups'],
  ['groups/*', 'group'],
  ['groups/*/dead-letters', 'dead-letters'],
  ['groups/*/settings', 'group-settings'],
  ['schemas', 'schemas'],
  ['schemas/*', 'schema'],
  ['pipelines', 'pipelines'],
  ['pipelines/*', 'pipeline'],
  ['sql', 'sql'],
  ['cluster', 'cluster'],
  ['cluster/*', 'node'],
  ['copies', 'copies'],
  ['access', 'access'],
  ['diagnostics', 'diagnostics'],
]);

/** Returns the menu entries as [route, label, SVG path of a 20 by 20 icon, whether this user sees the entry]. */
const menu = () =>
  [
    ['', 'Overview', 'M2 11h3l3-7 4 12 3-5h3', session.may_describe_cluster],
    ['topics', 'Topics', 'M3 5h14M3 10h10M3 15h12', true],
    ['groups', 'Groups', 'M3 10h5m0 0 4-6h5m-9 6h9m-9 0 4 6h5', true],
    ['schemas', 'Schemas', 'M7 3C3 3 7 10 3 10c4 0 0 7 4 7m6-14c4 0 0 7 4 7-4 0 0 7-4 7', true],
    ['pipelines', 'Pipelines', 'M3 6h13m-3-3 3 3-3 3m4 5H4m3-3-3 3 3 3', true],
    ['sql', 'SQL', 'M3 5l5 5-5 5m7 0h7', true],
    ['cluster', 'Cluster', 'M3 3h14v6H3zm0 8h14v6H3zm3-5h1m-1 8h1', session.may_describe_cluster],
    ['copies', 'Links and backups', 'M7 7h10v10H7zm-4 6V3h10', session.may_describe_cluster],
    ['access', 'Users and ACLs', 'M4 9h12v8H4zm3 0V6a3 3 0 0 1 6 0v3', session.may_describe_cluster && session.authentication_enabled],
    ['diagnostics', 'Diagnostics', 'M6.5 7a3.5 3.5 0 1 1 5 3.2c-1 .5-1.5 1-1.5 2.3m0 4v.1', session.may_describe_cluster],
  ].filter(([, , , isVisible]) => isVisible);

function Page({ file, ...properties }) {
  const [{ module, failure }, setLoaded] = useState({});
  const [renderError] = useErrorBoundary(console.error);
  useEffect(() => {
    import(`./pages/${file}.js`).then(
      module => setLoaded({ module }),
      () => setLoaded({ failure: new Error('The node is not responding. Reload this page when the node is available again.') }),
    );
  }, []);
  if (failure || renderError)
    return html`<${Header} title="This page could not be displayed" /><${Failure} of=${failure ?? renderError} />`;
  return module && html`<${module.default} ...${properties} />`;
}

function Shell() {
  const { parts: requested, query } = useRoute();
  const parts = requested.length || session.may_describe_cluster ? requested : ['topics'];
  const routeKey = JSON.stringify(parts);
  const file = PAGES.get(parts.map((part, i) => (i === 1 ? '*' : part)).join('/'));
  const main = useRef();
  const focusedRoute = useRef(routeKey);
  useEffect(() => {
    // Move the focus to the new content, as a page load would, for keyboard and screen reader users.
    if (focusedRoute.current !== routeKey) main.current.focus({ preventScroll: true });
    focusedRoute.current = routeKey;
    scrollTo(0, 0);
  }, [routeKey]);
  return html`
    <header class="sidebar">
      <button class="skip" onClick=${() => main.current.focus()}>Skip to content</button>
      <a class="brand" href="#/"><img src="icon.svg" alt="" />Milena</a>
      <nav aria-label="Pages">
        ${menu().map(
          ([route, label, icon]) => html`
          <a href="#/${route}" aria-current=${route === (parts[0] ?? '') && 'page'}>
            <svg viewBox="0 0 20 20" aria-hidden="true"><path d=${icon} /></svg>${label}
          </a>`,
        )}
      </nav>
      <p class="session-info">
        <span>${session.user ? `${session.user} at node` : 'Node'} ${session.node}${session.read_only && ', read-only'}</span>
        ${session.groups?.length > 0 && html`<details><summary>Your groups</summary>${session.groups.join(', ')}</details>`}
        <span>Times in ${ZONE}</span>
        ${SITE_URL.startsWith('http') && html`<a href=${SITE_URL} target="_blank" rel="noreferrer">Documentation</a>`}
        ${isLoggedIn() && html`<button class="plain" onClick=${logOut}>Log out</button>`}
        ${session.authentication_enabled && !session.user && html`<button class="plain" onClick=${showLogin}>Log in</button>`}
      </p>
    </header>
    <main ref=${main} tabindex="-1">
      ${
        file
          ? html`<${Page} key=${routeKey} file=${file} name=${parts[1]} query=${query} />`
          : html`<${Header} title="Page not found" /><p>Choose a page from the menu.</p>`
      }
    </main>`;
}

const show = content => render(content, document.getElementById('app'));

function showLogin() {
  show(html`<main class="centered"><${Page} file="login" onDone=${() => show(html`<${Shell} />`)} /></main>`);
}

addEventListener('keydown', event => {
  const filter = document.querySelector('input[type=search]');
  if (event.key === '/' && filter && !event.target.closest('input, textarea, select, dialog')) {
    event.preventDefault();
    filter.focus();
  }
});

try {
  if (new URLSearchParams(location.search).has('state')) {
    showLogin(); // The identity provider has sent the browser back.
  } else {
    await openSession();
    show(html`<${Shell} />`);
  }
} catch (failure) {
  if (failure.status === 401) showLogin();
  else show(html`<main class="centered"><${Header} title="Milena" /><${Failure} of=${failure} /></main>`);
}
