import createClient, { type Middleware } from 'openapi-fetch';
import { t } from '../i18n';
import type { Failure, paths, Preview } from './types';

export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
    /** The current one, if the request has named an outdated preview. */
    readonly preview?: Preview,
  ) {
    super(message);
  }
}

const throwFailures: Middleware = {
  async onResponse({ response }) {
    if (response.ok) return;
    const failure = (await response.json().catch(() => ({}))) as Partial<Failure>;
    throw new ApiError(
      response.status,
      failure.error ?? '',
      failure.message ?? `HTTP ${response.status}`,
      failure.preview,
    );
  },
  onError: ({ request }) =>
    request.signal.aborted ? undefined : new ApiError(0, 'UNREACHABLE', t('The console does not respond.')),
};

// A session ends when its user is away, however often the page refreshes itself.
let lastInputAt = Date.now();
for (const event of ['pointerdown', 'keydown', 'wheel']) {
  addEventListener(event, () => (lastInputAt = Date.now()), { capture: true, passive: true });
}
const reportIdleTime: Middleware = {
  onRequest: ({ request }) => request.headers.set('X-Idle-Ms', String(Date.now() - lastInputAt)),
};

function clientAt(path: string) {
  const client = createClient<paths>({ baseUrl: new URL(path, document.baseURI).href });
  client.use(reportIdleTime, throwFailures);
  return client;
}

/** The body of a response. A failed request has thrown an ApiError before. */
export async function body<T>(request: Promise<{ data?: T }>): Promise<T> {
  return (await request).data as T;
}

export const listClusters = async () => (await body(clientAt('api/v1').GET('/clusters'))).clusters;

/** The API of the cluster that this page shows. Choosing another cluster loads the page again. */
export let api = clientAt('api/v1/clusters/local');

export function connectTo(cluster: string) {
  api = clientAt(`api/v1/clusters/${encodeURIComponent(cluster)}`);
}

/** Request options with path parameters. */
export const at = <const P>(path: P) => ({ params: { path } });
