import {
  type keepPreviousData,
  MutationCache,
  QueryCache,
  QueryClient,
  useMutation,
  useQuery,
} from '@tanstack/react-query';
import { useRef } from 'react';
import { api, ApiError, at, body } from './client';

const REFRESH_MS = 5000;

function checkSession(error: Error) {
  if (error instanceof ApiError && ['LOGIN_REQUIRED', 'ROLE_REQUIRED'].includes(error.code)) {
    void queryClient.invalidateQueries({ queryKey: ['clusters'] });
  }
}

export const queryClient: QueryClient = new QueryClient({
  queryCache: new QueryCache({ onError: checkSession }),
  mutationCache: new MutationCache({ onError: checkSession }),
  defaultOptions: {
    // The console may be on localhost, so the browser's idea of being offline does not apply.
    queries: { retry: false, refetchInterval: REFRESH_MS, gcTime: 60_000, networkMode: 'always' },
    mutations: { networkMode: 'always' },
  },
});

/** Reads from the API, and again every few seconds while the page is visible, unless it was denied: that is audited. */
export function useApi<T>(
  queryKey: unknown[],
  request: () => Promise<{ data?: T }>,
  options: { refetchInterval?: number | false; enabled?: boolean; placeholderData?: typeof keepPreviousData } = {},
) {
  const { refetchInterval = REFRESH_MS } = options;
  return useQuery({
    queryKey,
    queryFn: () => body(request()),
    ...options,
    refetchInterval: ({ state }) =>
      state.error instanceof ApiError && state.error.status === 403 ? false : refetchInterval,
  });
}

/**
 * A change to the cluster. A failed one may have been applied in part, so the page always reads again. A second click
 * may arrive before the button is disabled, and is ignored.
 */
export function useChange<Result, Input = void>(change: (input: Input) => Promise<Result>) {
  const isRunning = useRef(false);
  const mutation = useMutation({
    mutationFn: change,
    onSettled() {
      isRunning.current = false;
      void queryClient.invalidateQueries();
    },
  });
  const mutate: typeof mutation.mutate = (...input) => {
    if (isRunning.current) return;
    isRunning.current = true;
    mutation.mutate(...input);
  };
  return { ...mutation, mutate };
}

export const useOverview = () => useApi(['overview'], () => api.GET('/overview'));
export const useBrokers = () => useApi(['brokers'], () => api.GET('/brokers'));
export const useTopics = () => useApi(['topics'], () => api.GET('/topics'));
export const useTopic = (topic: string) => useApi(['topic', topic], () => api.GET('/topics/{topic}', at({ topic })));
