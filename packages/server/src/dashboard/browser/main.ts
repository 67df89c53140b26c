import { runOnce } from './action-bar.ts';
import { decode } from './address.ts';
import { openDialog } from './confirm-dialog.ts';
import { byId, setText } from './dom.ts';
import { isLocked, keepToken, onLockChange } from './lock.ts';
import { fetchJson, type RequestError } from './requests.ts';
import { showCurrentPage } from './router.ts';
import { showStatus } from './status-line.ts';

const lockButton = byId('lock');

function showLock(): void {
  setText(lockButton, isLocked() ? 'Unlock changes' : 'Lock changes');
}

async function askForAdminToken(): Promise<void> {
  await openDialog({
    title: 'Unlock changes?',
    text: 'Enter the admin token to change the group and its data from this dashboard. smalti start stores it in .smalti/admin.token.',
    confirmLabel: 'Unlock',
    fields: [{ label: 'Token', kind: 'secret' }],
    act: async ([given = '']) => {
      await fetchJson('page/token', { token: given.trim() });
      keepToken(given.trim());
      return '';
    },
  });
}

/**
 * Reads the admin token from the URL that `smalti start` prints, and removes the token from the browser
 * history. The token is in the URL fragment, which is never sent to a server.
 */
function takeTokenFromAddress(): void {
  const found = /^#token=([^&]+)$/.exec(location.hash)?.[1];
  if (found === undefined) return;
  history.replaceState(null, '', location.pathname + location.search);
  keepToken(decode(found));
  fetchJson('page/token').catch(({ status, message }: RequestError) => {
    // A wrong token has already locked changes. With this status, the node has no admin token.
    if (status !== 403) return;
    keepToken(null);
    showStatus(message, 'failed');
  });
}

function navigate(): void {
  takeTokenFromAddress();
  showCurrentPage();
}

lockButton.addEventListener('click', () =>
  isLocked() ? void runOnce(lockButton, askForAdminToken) : keepToken(null),
);
onLockChange(showLock);
addEventListener('hashchange', navigate);
showLock();
navigate();
