import { currentUser } from './login.js';
import { Providers } from './providers.jsx';

export default async function Layout({ children }) {
  return (
    <html lang="en">
      <body>
        <Providers addresses={process.env.NODES} user={await currentUser()}>
          {children}
        </Providers>
      </body>
    </html>
  );
}
