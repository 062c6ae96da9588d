// Requests that change something, as data: each is sent once for its preview, and again to apply that preview.
import type { FetchResponse, MaybeOptionalInit } from 'openapi-fetch';
import { createStore } from '../lib/store';
import { api, body } from './client';
import type { paths, Preview } from './types';

type Method = 'post' | 'put' | 'patch' | 'delete';
type PathOf<M extends Method> = { [P in keyof paths]: paths[P] extends Record<M, object> ? P : never }[keyof paths];
type DataOf<Operation> =
  Operation extends Record<string, unknown>
    ? NonNullable<FetchResponse<Operation, object, 'application/json'>['data']>
    : never;

export interface ChangeRequest<Data = unknown> {
  method: Method;
  path: string;
  init?: object;
  /** Never set; it only carries the type of the response. */
  data?: Data;
}

const describe =
  <M extends Method>(method: M) =>
  <P extends PathOf<M>>(path: P, init: MaybeOptionalInit<paths[P], M>) =>
    ({ method, path, init }) as ChangeRequest<DataOf<paths[P][M]>>;

/** Takes the same arguments as `api`, and sends nothing. */
export const change = {
  POST: describe('post'),
  PUT: describe('put'),
  PATCH: describe('patch'),
  DELETE: describe('delete'),
};

function send<Data>({ method, path, init }: ChangeRequest, headers: Record<string, string>) {
  const request = api.request as (method: string, path: string, init: object) => Promise<{ data?: Data }>;
  return body(request(method, path, { ...init, headers }));
}

export const previewChange = (request: ChangeRequest) => send<Preview>(request, { 'X-Preview': 'true' });

/** Fails with the new preview if this one is outdated. Applying a preview again has no further effect. */
export const applyChange = <Data>(request: ChangeRequest<Data>, { id }: Preview) =>
  send<Data>(request, { 'X-Confirm': id });

/** Counts the applied changes, for lists that do not refresh by themselves. */
export const appliedChanges = createStore(0);
