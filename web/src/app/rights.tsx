// What the user's role and the cluster's ACLs allow. The server checks each request; this only decides what is offered.
import { createContext, useContext, type ReactNode } from 'react';
import { api } from '../api/client';
import { useApi } from '../api/queries';
import type { Right } from '../api/types';

const RightsContext = createContext<Right[]>([]);

interface RightsProps {
  topic?: string;
  group?: string;
  subject?: string;
  connector?: string;
  children: ReactNode;
}

/** Provides the rights in the cluster, or those for one resource. An empty name stands for any of its kind. */
export function Rights({ children, ...query }: RightsProps) {
  const { data } = useApi(['rights', query], () => api.GET('/rights', { params: { query } }), {
    refetchInterval: 30_000,
  });
  return <RightsContext value={data?.rights ?? []}>{children}</RightsContext>;
}

export const useRights = () => useContext(RightsContext);
export const useRight = (right: Right) => useRights().includes(right);
