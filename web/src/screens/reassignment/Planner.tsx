import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { api, at, body } from '../../api/client';
import { useBrokers } from '../../api/queries';
import type { Broker, PlanGoal, PlannedMove } from '../../api/types';
import { Checkbox, Form, Input, IntegerInput, Select } from '../../components/Inputs';
import { Card } from '../../components/Page';
import { Empty, ErrorNotice, Loaded, Notice } from '../../components/States';
import { t } from '../../i18n';
import { parseNames } from '../../lib/format';
import { useQueryParam } from '../../lib/location';
import { useFields } from '../../lib/useFields';
import { PlanEditor } from './PlanEditor';

interface Proposal {
  partitions: PlannedMove[];
  issues: string[];
  drainedBroker?: number;
}

/** A plan that moves nothing yet, to be edited by hand. */
async function currentPlacement(topics: string[]): Promise<PlannedMove[]> {
  const moves: PlannedMove[] = [];
  for (const topic of topics) {
    const { partitions } = await body(api.GET('/topics/{topic}', at({ topic })));
    for (const { partition, replicas: all, adding, bytes } of partitions) {
      const replicas = all.filter((id) => !adding.includes(id));
      moves.push({ topic, partition, current: replicas, replicas, bytes, reason: '' });
    }
  }
  return moves;
}

function GoalForm({ brokers }: { brokers: Broker[] }) {
  const [drained] = useQueryParam('drain');
  const firstGoal = (drained ? 'drain' : 'balance') as PlanGoal['goal'] | 'manual';
  const [form, field] = useFields({
    goal: firstGoal,
    broker: drained || String(brokers[0]?.id),
    factor: '3',
    topics: location.hash.slice(1).replaceAll(',', ', '),
  });
  const [excluded, setExcluded] = useState<number[]>([]);
  const { goal } = form;
  const candidates = brokers.filter(({ id, alive }) => alive && (goal !== 'drain' || String(id) !== form.broker));
  const targets = candidates.map(({ id }) => id).filter((id) => !excluded.includes(id));
  const asked = JSON.stringify([form, excluded]);
  const proposal = useMutation<Proposal, Error, string>({
    async mutationFn() {
      const topics = goal === 'drain' ? undefined : parseNames(form.topics);
      if (goal === 'manual') {
        return { partitions: await currentPlacement([...new Set(topics)]), issues: [] };
      }
      const request = {
        goal,
        topics,
        brokers: targets,
        broker: Number(form.broker),
        replicationFactor: Number(form.factor),
      };
      const proposed = await body(api.POST('/reassignments/plan', { body: request }));
      return { ...proposed, drainedBroker: goal === 'drain' ? request.broker : undefined };
    },
  });
  // A plan belongs to the form that it was proposed for.
  const plan = proposal.variables === asked ? proposal : { data: undefined, error: null };
  const goals = {
    balance: t('Balance the brokers'),
    drain: t('Drain a broker'),
    replicationFactor: t('Change the replication factor'),
    manual: t('Place replicas by hand'),
  };
  const needsTopics = goal === 'manual' || goal === 'replicationFactor';
  return (
    <>
      <Form className="card padded stack" onSubmit={() => proposal.mutate(asked)}>
        <div className="row bottom">
          <Select label={t('Goal')} options={goals} {...field('goal')} />
          {goal === 'drain' && (
            <Select label={t('Broker')} options={brokers.map(({ id }) => String(id))} {...field('broker')} />
          )}
          {goal === 'replicationFactor' && (
            <IntegerInput label={t('Replication factor')} {...field('factor')} required />
          )}
          {goal !== 'drain' && (
            <div className="grow">
              <Input
                label={t('Topics')}
                placeholder={needsTopics ? 'orders, payments' : t('All')}
                required={needsTopics}
                {...field('topics')}
              />
            </div>
          )}
          <button className="primary" disabled={proposal.isPending || targets.length === 0}>
            {t('Propose a plan')}
          </button>
        </div>
        {goal !== 'manual' && (
          <fieldset className="row options">
            <legend>{t('Brokers that may hold replicas')}</legend>
            {candidates.map(({ id, rack }) => (
              <Checkbox
                key={id}
                label={t('Broker {id}', { id }) + (rack ? ` (${rack})` : '')}
                value={targets.includes(id)}
                onChange={(isTarget) =>
                  setExcluded(isTarget ? excluded.filter((one) => one !== id) : [...excluded, id])
                }
              />
            ))}
          </fieldset>
        )}
      </Form>
      <ErrorNotice error={plan.error} />
      {plan.data?.issues.map((issue) => (
        <Notice key={issue}>{issue}</Notice>
      ))}
      {plan.data?.partitions.length ? (
        <PlanEditor
          key={proposal.submittedAt}
          proposed={plan.data.partitions}
          brokers={brokers}
          drainedBroker={plan.data.drainedBroker}
        />
      ) : (
        <Card>
          {plan.data ? (
            <Empty title={t(plan.data.issues.length > 0 ? 'No move would help' : 'Nothing needs to move')}>
              {plan.data.issues.length === 0 && t('The partitions already meet this goal.')}
            </Empty>
          ) : (
            <Empty title={t('No plan yet')}>
              {t('Choose a goal. Nothing moves until you have reviewed the plan and run it.')}
            </Empty>
          )}
        </Card>
      )}
    </>
  );
}

export function Planner() {
  return <Loaded query={useBrokers()}>{({ brokers }) => <GoalForm brokers={brokers} />}</Loaded>;
}
