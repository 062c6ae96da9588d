import { keepPreviousData } from '@tanstack/react-query';
import { diffLines } from 'diff';
import { useState } from 'react';
import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { SchemaVersion } from '../../api/types';
import { Badge } from '../../components/Badge';
import { Code } from '../../components/Code';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { Select } from '../../components/Inputs';
import { Card, NameLinks, Page } from '../../components/Page';
import { ErrorNotice, Loaded } from '../../components/States';
import { t } from '../../i18n';
import { prettyJson } from '../../lib/json';
import { goTo, href, useQueryParam } from '../../lib/location';
import { RegisterDialog } from './RegisterDialog';

const LEVELS = ['BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE', 'NONE'];
const VERSION_ROUTE = '/registry/subjects/{subject}/versions/{version}';

const useVersion = (subject: string, version: number) =>
  useApi(['schema', subject, version], () => api.GET(VERSION_ROUTE, at({ subject, version })), {
    refetchInterval: false,
    // An open dialog stays when another client registers a version.
    placeholderData: keepPreviousData,
  });

/** In a long schema the first change may be far below the top. */
function showFirstChange(code: HTMLElement | null) {
  const change = code?.querySelector('ins, del');
  if (!code || !change) return;
  code.scrollTop += change.getBoundingClientRect().top - code.getBoundingClientRect().top - code.clientHeight / 4;
}

function Difference({ from, to }: { from: number; to: SchemaVersion }) {
  const lines = ({ schema }: SchemaVersion) => `${prettyJson(schema).trimEnd()}\n`;
  return (
    <Loaded query={useVersion(to.subject, from)}>
      {(old) => (
        <pre key={`${from} ${to.version}`} ref={showFirstChange} className="code diff" tabIndex={0}>
          {diffLines(lines(old), lines(to)).map(({ added, removed, value }, index) => {
            const [Tag, sign] = added
              ? (['ins', '+'] as const)
              : removed
                ? (['del', '-'] as const)
                : (['span', ' '] as const);
            return <Tag key={index}>{value.replace(/^(?=.)/gm, `${sign} `)}</Tag>;
          })}
        </pre>
      )}
    </Loaded>
  );
}

function DeleteVersionDialog({ schema, isOnly }: { schema: SchemaVersion; isOnly: boolean }) {
  // The page moves on when another client registers a version.
  const [{ subject, version }] = useState(schema);
  return (
    <ChangeDialog
      title={t('Delete version')}
      submitLabel={t('Delete')}
      requests={() => [change.DELETE(VERSION_ROUTE, at({ subject, version }))]}
      previewAtOnce
      onDone={() => goTo(href(isOnly ? ['schemas'] : ['schemas', subject]))}
    >
      <p>{t('Existing records can still be decoded.')}</p>
    </ChangeDialog>
  );
}

function Version({ subject, version, versions }: { subject: string; version: number; versions: number[] }) {
  const [compared, setCompared] = useQueryParam('compare');
  return (
    <Loaded query={useVersion(subject, version)}>
      {(schema) => (
        <Card>
          <div className="row bottom toolbar">
            <Select
              label={t('Version')}
              options={versions.map(String)}
              value={String(version)}
              onChange={(chosen) => goTo(href(['schemas', subject, chosen]))}
            />
            <Select
              label={t('Compare with')}
              options={['', ...versions.filter((other) => other !== version).map(String)]}
              value={compared}
              onChange={setCompared}
            />
            <span className="row actions">
              <NameLinks to="schemas" names={[...new Set(schema.references?.map((reference) => reference.subject))]} />
              <Badge>{schema.schemaType ?? 'AVRO'}</Badge>
              <Badge>{t('Schema id {id}', { id: schema.id })}</Badge>
              <Action right="operateServices" label={t('New version')} className="primary">
                <RegisterDialog base={schema} isLatest={schema.version === Math.max(...versions)} />
              </Action>
              <Action right="administerServices" label={t('Delete version')} className="danger">
                <DeleteVersionDialog schema={schema} isOnly={versions.length === 1} />
              </Action>
            </span>
          </div>
          {compared ? <Difference from={Number(compared)} to={schema} /> : <Code text={schema.schema} />}
        </Card>
      )}
    </Loaded>
  );
}

function CompatibilityDialog({ subject, current }: { subject: string; current: string }) {
  const [compatibility, setCompatibility] = useState(current);
  const save = change.PUT('/registry/config/{subject}', { ...at({ subject }), body: { compatibility } });
  return (
    <ChangeDialog title={t('Change compatibility')} requests={() => [save]} seen={{ compatibility: current }}>
      <Select label={t('Compatibility level')} options={LEVELS} value={compatibility} onChange={setCompatibility} />
    </ChangeDialog>
  );
}

export function SubjectScreen({ subject, version }: { subject: string; version: string }) {
  const query = useApi(['versions', subject], () => api.GET('/registry/subjects/{subject}/versions', at({ subject })));
  const config = useApi(['compatibility', subject], () =>
    api.GET('/registry/config/{subject}', { params: { path: { subject }, query: { defaultToGlobal: true } } }),
  );
  const level = config.data?.compatibilityLevel;
  const actions = (
    <>
      <Action right="administerServices" label={t('Change compatibility')} disabled={!level}>
        {level && <CompatibilityDialog subject={subject} current={level} />}
      </Action>
      <Action right="administerServices" label={t('Delete subject')} className="danger">
        <ChangeDialog
          title={t('Delete subject')}
          submitLabel={t('Delete')}
          requests={() => [change.DELETE('/registry/subjects/{subject}', at({ subject }))]}
          previewAtOnce
          onDone={() => goTo(href(['schemas']))}
        >
          <p>{t('Existing records can still be decoded.')}</p>
        </ChangeDialog>
      </Action>
    </>
  );
  return (
    <Page
      title={subject}
      parent={['schemas', t('Schemas')]}
      badges={level && <Badge>{level}</Badge>}
      actions={query.data && actions}
    >
      {!query.error && <ErrorNotice error={config.error} />}
      <Loaded query={query}>
        {(versions) => (
          <Version subject={subject} version={Number(version) || Math.max(...versions)} versions={versions} />
        )}
      </Loaded>
    </Page>
  );
}
