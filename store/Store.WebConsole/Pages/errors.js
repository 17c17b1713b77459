/**
 * Reports every error that no page has handled. An error during rendering leaves the page as it was, so a click would
 * otherwise seem to do nothing. This does not use the rendering library, whose state may be broken by then.
 */
export function showUnexpectedErrors() {
  addEventListener('error', ({ error }) => error && show(error));
  addEventListener('unhandledrejection', ({ reason }) => reason?.name !== 'AbortError' && show(reason));
}

function show(error) {
  document.querySelector('.unexpected')?.remove();
  const notice = Object.assign(document.createElement('div'), { className: 'unexpected', popover: 'manual' });
  notice.setAttribute('role', 'alert');
  const reload = Object.assign(document.createElement('button'), { type: 'button', textContent: 'Reload' });
  reload.addEventListener('click', () => location.reload());
  notice.append(`The console has failed unexpectedly, so this page may be out of date: ${error}`, reload);
  // Everything outside a modal dialog is inert.
  (document.querySelector('dialog[open]') ?? document.body).append(notice);
  notice.showPopover();
}
