import { change } from '../../api/changes';
import type { Acl } from '../../api/types';
import { Code } from '../../components/Code';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Input, Select } from '../../components/Inputs';
import { t } from '../../i18n';
import { parseNames } from '../../lib/format';
import { useFields } from '../../lib/useFields';

const RESOURCE_TYPES = ['TOPIC', 'GROUP', 'CLUSTER', 'TRANSACTIONAL_ID', 'DELEGATION_TOKEN', 'USER'];
const OPERATIONS = `READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS CLUSTER_ACTION
  IDEMPOTENT_WRITE CREATE_TOKENS DESCRIBE_TOKENS TWO_PHASE_COMMIT ALL`.split(/\s+/);

const BLANK = {
  role: 'consumer' as 'consumer' | 'producer' | 'streams' | 'custom',
  principal: 'User:',
  host: '*',
  name: '',
  patternType: 'LITERAL',
  /** The group, transactional id or application id. */
  id: '',
  /** The topics that a Streams application writes. */
  outputs: '',
  resourceType: 'TOPIC',
  operation: 'READ',
  permission: 'ALLOW',
};

export const describeAcl = (acl: Acl) =>
  `${acl.permission} ${acl.principal} ${acl.operation} ${acl.resourceType} ${acl.patternType} ${acl.resourceName} (${acl.host})`;

function aclsOf({
  role,
  principal,
  host,
  name,
  patternType,
  id,
  outputs,
  resourceType,
  operation,
  permission,
}: typeof BLANK): Acl[] {
  const acl = (resourceType: string, typed: string, operation: string, pattern = patternType): Acl => {
    const name = typed.trim();
    const isPrefix = name.length > 1 && name.endsWith('*');
    return {
      principal: principal.trim().replace(/^user\s*:\s*/i, 'User:'),
      host: host.trim(),
      permission: role === 'custom' ? permission : 'ALLOW',
      resourceType,
      resourceName: isPrefix ? name.slice(0, -1) : name,
      patternType: isPrefix ? 'PREFIXED' : name === '*' ? 'LITERAL' : pattern,
      operation,
    };
  };
  const topics = (list: string, operation: string) =>
    (parseNames(list) ?? ['']).map((topic) => acl('TOPIC', topic, operation));
  switch (role) {
    case 'consumer':
      return [...topics(name, 'READ'), acl('GROUP', id, 'READ')];
    case 'producer':
      return [...topics(name, 'WRITE'), ...(id ? [acl('TRANSACTIONAL_ID', id, 'WRITE')] : [])];
    case 'streams':
      // Internal topics and transactional ids begin with the application id and a hyphen.
      return [
        ...topics(name, 'READ'),
        ...(outputs.trim() ? topics(outputs, 'WRITE') : []),
        acl('TOPIC', `${id.trim()}-`, 'ALL', 'PREFIXED'),
        acl('GROUP', id, 'ALL', 'LITERAL'),
        acl('TRANSACTIONAL_ID', `${id.trim()}-`, 'WRITE', 'PREFIXED'),
      ];
    case 'custom':
      if (resourceType === 'TOPIC') return topics(name, operation);
      return [
        resourceType === 'CLUSTER'
          ? acl('CLUSTER', 'kafka-cluster', operation, 'LITERAL')
          : acl(resourceType, name, operation),
      ];
  }
}

export function AclDialog() {
  const [form, field] = useFields(BLANK);
  const { role } = form;
  const acls = aclsOf(form);
  const roles = {
    consumer: t('Consumer'),
    producer: t('Producer'),
    streams: t('Streams application'),
    custom: t('Single ACL'),
  };
  const idLabels = { consumer: t('Group'), producer: 'transactional.id', streams: 'application.id' };
  return (
    <ChangeDialog
      title={t('Create ACLs')}
      submitLabel={t('Create')}
      size="wide"
      requests={() => [change.POST('/acls', { body: { acls } })]}
    >
      <div className="fields">
        <Select label={t('Role')} options={roles} {...field('role')} />
        <Input label={t('Principal')} pattern=".+:.+" {...field('principal')} required />
        <Input label={t('Host')} {...field('host')} required />
      </div>
      {role === 'custom' && (
        <div className="fields">
          <Select label={t('Permission')} options={['ALLOW', 'DENY']} {...field('permission')} />
          <Select label={t('Operation')} options={OPERATIONS} {...field('operation')} />
          <Select label={t('Resource type')} options={RESOURCE_TYPES} {...field('resourceType')} />
        </div>
      )}
      {(role !== 'custom' || form.resourceType !== 'CLUSTER') && (
        <div className="fields">
          <Select label={t('Pattern')} options={['LITERAL', 'PREFIXED']} {...field('patternType')} />
          <Input
            label={role === 'custom' ? t('Resource name') : role === 'streams' ? t('Input topics') : t('Topic')}
            {...field('name')}
            required
          />
          {role === 'streams' && <Input label={t('Output topics')} {...field('outputs')} />}
          {role !== 'custom' && <Input label={idLabels[role]} {...field('id')} required={role !== 'producer'} />}
        </div>
      )}
      <Code text={acls.map(describeAcl).join('\n')} />
    </ChangeDialog>
  );
}
